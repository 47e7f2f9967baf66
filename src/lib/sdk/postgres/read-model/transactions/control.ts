/** Finds the statements that begin or end a transaction before Postgres runs them, and turns them into savepoints. */

/** The tokens that can contain a semicolon or a keyword. An unclosed quote extends to the end. */
const TOKENS = {
  lineComment: /--[^\r\n]*/,
  blockCommentStart: /\/\*/,
  escapeString: /[Ee]'(?:[^'\\]+|\\.|'')*'?/,
  string: /'[^']*'?/,
  quotedName: /"[^"]*"?/,
  dollarString: /(\$(?!\d)[\w\u0080-\uffff]*\$).*?(?:\1|$)/,
  word: /[\w\u0080-\uffff][\w\u0080-\uffff$]*/,
  semicolon: /;/,
};
const TOKEN_SOURCES = Object.values(TOKENS).map(({ source }) => source);
const TOKEN = new RegExp(TOKEN_SOURCES.join('|'), 'gs');
/** Matches the first tokens of a statement, each followed by a space. */
const CONTROL =
  /^(BEGIN|START|COMMIT|END|ABORT|PREPARE TRANSACTION|ROLLBACK(?!( WORK| TRANSACTION)? TO )) /i;
const LEADING_TOKENS = 3;
/** A text that has only such a statement, without a mode, as ORMs send it. */
const PLAIN_CONTROL =
  /^\s*(?:(?<begin>BEGIN|START)|(?<commit>COMMIT|END)|ROLLBACK|ABORT)(?:\s+(?:WORK|TRANSACTION))?[\s;]*$/i;
const NESTED_SAVEPOINT = 'replicated_log_nested';

/** The transactions that one call of a handler begins. */
export class NestedTransactions {
  #depth = 0;
  /** Whether other code has run beside the outermost one, whose rollback would also undo that code's statements. */
  #hasSibling = false;
  #wasBusy = false;
  #followsBegin = false;

  get isOpen(): boolean {
    return this.#depth > 0;
  }

  /** Call it for each statement, before `translate`. A transaction's own code waits for its BEGIN, so any other is a sibling. */
  noteStatement({ isConnectionBusy }: { readonly isConnectionBusy: boolean }): void {
    this.#hasSibling ||= this.#followsBegin && isConnectionBusy;
    this.#followsBegin = false;
    this.#wasBusy = isConnectionBusy;
  }

  /** Returns the statement on a savepoint that has the effect of `sql`; undefined if there is none. */
  translate(sql: string): string | undefined {
    const kind = PLAIN_CONTROL.exec(sql)?.groups;
    if (kind === undefined) return undefined;
    if (kind.begin !== undefined) {
      this.#hasSibling = this.isOpen || this.#wasBusy;
      this.#followsBegin = true;
      this.#depth += 1;
      return `SAVEPOINT ${NESTED_SAVEPOINT}`;
    }
    const isCommit = kind.commit !== undefined;
    if (!this.isOpen || (this.#hasSibling && !isCommit)) return undefined;
    this.#depth -= 1;
    return `${isCommit ? 'RELEASE' : 'ROLLBACK TO'} ${NESTED_SAVEPOINT}`;
  }
}

/** Returns the keyword of the first such statement in `sql`, which may have several. Savepoints do not count. */
export function findTransactionControl(sql: string): string | undefined {
  for (const tokens of listLeadingTokens(sql)) {
    const keyword = CONTROL.exec(`${tokens.join(' ')} `)?.[1];
    if (keyword !== undefined) return keyword.toUpperCase();
  }
  return undefined;
}

/** Whether one of the statements in `sql` defines a savepoint. */
export function hasSavepoint(sql: string): boolean {
  return listLeadingTokens(sql).some(([keyword]) => keyword?.toUpperCase() === 'SAVEPOINT');
}

/** Returns the first tokens of each statement, without comments. */
function listLeadingTokens(sql: string): string[][] {
  const lastSemicolon = sql.lastIndexOf(';');
  let tokens: string[] = [];
  const statements = [tokens];
  TOKEN.lastIndex = 0;
  while (tokens.length < LEADING_TOKENS || TOKEN.lastIndex <= lastSemicolon) {
    const token = TOKEN.exec(sql)?.[0];
    if (token === undefined) break;
    if (token === ';') {
      tokens = [];
      statements.push(tokens);
    } else if (token === '/*') TOKEN.lastIndex = findCommentEnd(sql, TOKEN.lastIndex);
    else if (!token.startsWith('--') && tokens.length < LEADING_TOKENS) tokens.push(token);
  }
  return statements;
}

/** Block comments nest in Postgres. */
function findCommentEnd(sql: string, from: number): number {
  const delimiters = /\/\*|\*\//g;
  delimiters.lastIndex = from;
  for (let depth = 1; depth > 0;) {
    const delimiter = delimiters.exec(sql)?.[0];
    if (delimiter === undefined) return sql.length;
    depth += delimiter === '/*' ? 1 : -1;
  }
  return delimiters.lastIndex;
}
