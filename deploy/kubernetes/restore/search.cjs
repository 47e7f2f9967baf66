/**
 * `grep -rlFf secret.txt DIR` for the image, which has only node (docs/operate/backups.md):
 *
 *   node -e "$(cat search.cjs)" DIR < secret.txt
 *
 * For each match of a line of stdin, prints the file, and the seq if the match is in a message's record.
 * Exits with 0 only if it has found nothing.
 */
const { readdirSync, readFileSync } = require('node:fs');
const { join } = require('node:path');
const { text } = require('node:stream/consumers');

const EXIT_FOUND = 1;
const EXIT_USAGE = 64;

function* listFiles(directory) {
  for (const entry of readdirSync(directory, { withFileTypes: true })) {
    const path = join(directory, entry.name);
    if (entry.isFile()) yield path;
    else if (entry.isDirectory() && entry.name !== 'lost+found') yield* listFiles(path);
  }
}

function searchFile(path, secrets) {
  for (const line of readFileSync(path, 'utf8').split('\n')) {
    if (!secrets.some((secret) => line.includes(secret))) continue;
    const seq = /^\{"seq":(\d+),/.exec(line)?.[1];
    console.log(seq === undefined ? path : `${path}: seq ${seq}`);
    process.exitCode = EXIT_FOUND;
  }
}

text(process.stdin).then((input) => {
  // Some editors write a byte order mark, which `text` drops, and CRLF.
  const secrets = input.match(/[^\r\n]+/g);
  if (secrets === null) {
    console.error('nothing was searched: stdin is empty; pass the secret, with `kubectl exec -i`');
    process.exit(EXIT_USAGE);
  }
  for (const path of listFiles(process.argv[1])) searchFile(path, secrets);
});
