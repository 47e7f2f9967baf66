/** Bugs that would leak messages to a token, forge a writer, or hide an administrative act. */
import type { FeatureBugs } from './mutant.ts';

export const TOKEN_BUGS: FeatureBugs = {
  'src/lib/protocol/tags/tags.ts': {
    'tokens: a claimed writer is stored': {
      text: 'withoutWriter(tags).join() : tags',
      replacement: 'tags : tags',
      guarantee: 'A client cannot claim a writer',
    },
    'tokens: a retry is compared with its writer': {
      text: 'withoutWriter(b).sort()',
      replacement: 'splitTags(b).sort()',
      guarantee: 'A retry with another token is a duplicate',
    },
    'tokens: the writer may be the 17th tag': {
      text: 'countTags(tags) > TAGS_MAX',
      replacement: 'countTags(tags) > TAGS_MAX + 1',
      guarantee: 'The writer never makes a message exceed the limit of tags',
    },
  },
  'src/lib/server/wire/tags.ts': {
    'tokens: the writer is also a tag': {
      text: 'formatTags(tags.slice(0, Math.max(0, last - 1)))',
      replacement: 'formatTags(tags)',
      guarantee: 'The writer is never a tag',
    },
  },
  'src/lib/server/http/inbound/client-tokens.ts': {
    'tokens: one permitted alternative suffices': {
      text: 'filter?.alternatives.every(',
      replacement: 'filter?.alternatives.some(',
      guarantee: 'A token with `reads` needs one of its tags in each alternative',
    },
    'tokens: the router ignores reads': {
      text: 'if (route.checksReads === undefined) requireReadable(token, null);',
      guarantee: 'A token with `reads` may use no other route',
    },
    'tokens: a change of rights ends no request': {
      text: 'JSON.stringify(this.named.get(token.digest)) !== JSON.stringify(token)',
      replacement: '!this.named.has(token.digest)',
      guarantee: 'A revocation ends the open requests of that token alone',
    },
  },
  'src/lib/server/http/inbound/request-context.ts': {
    'tokens: a line has no token': {
      text: 'line.token = this.token;',
      guarantee: 'A line of `POST /reads` has the limits of its token',
    },
  },
  'src/lib/server/runtime/tokens-file.ts': {
    'tokens: an invalid file looks valid': {
      text: 'refused: true',
      replacement: 'refused: false',
      guarantee: 'An invalid change of the tokens file is reported',
    },
    'tokens: LOG_LEVEL hides the audit': {
      text: 'logger.auditsAtEveryLevel = true;',
      guarantee: 'With `TOKENS_FILE`, administrative requests are logged at every level',
    },
  },
  'src/lib/server/api/forward/forwarded-request.ts': {
    'tokens: a member hides its client': {
      text: "headers[CLIENT_ADDRESS] = req.socket.remoteAddress ?? '';",
      guarantee: 'A forwarded request is logged with its client',
    },
  },
};
