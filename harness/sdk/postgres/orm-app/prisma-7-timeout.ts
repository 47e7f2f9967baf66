/** Prisma 7 with the `timeout` that the manual requires for `follow`. */
import type { Open } from './library.js';
import { open as openPrisma } from './prisma-7.js';

export const open: Open = (url) => openPrisma(url, { timeout: 86_400_000 });
