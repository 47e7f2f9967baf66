/**
 * On a terminal, Node's test runner forces colours on child processes. Tests compare their output,
 * so turn that off.
 */
delete process.env.FORCE_COLOR;
