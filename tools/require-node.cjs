/** Runs the version check of the entry points for `make`, before npm and tsx fail obscurely on an old Node. */
import('../src/lib/server/runtime/process/node-version.js').then((check) => check.requireNode());
