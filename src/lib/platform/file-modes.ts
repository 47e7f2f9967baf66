/**
 * The modes of new files and directories, which give access only to their owner. Windows ignores
 * them, and applies the ACL of the parent directory.
 */
export const PRIVATE_FILE_MODE = 0o600;
export const PRIVATE_DIRECTORY_MODE = 0o700;
