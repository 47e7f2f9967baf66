/**
 * Parses environment variables and collects their problems, one line each with the variable, the
 * rule and the value. Empty variables are treated as unset, because Compose passes unset variables
 * as empty. Env files are often not processed by a shell, so quotes around a value, and a byte
 * order mark or `export` before a name, are stripped.
 */
import { withoutQuotes } from '../../../protocol/encoding/quoted-string.ts';
import { redactCredentials } from '../../../protocol/outbound/credentials.ts';
import { printableJson } from '../logging/printable.ts';
import { SETTINGS, type SettingName } from './settings.ts';

/** The value type of a setting. */
type ValueOf<Name extends SettingName> = (typeof SETTINGS)[Name]['fallback'];

export type Environment = Readonly<Record<string, string | undefined>>;

/** An invalid configuration, with one line per problem. */
export class ConfigError extends Error {
  readonly problems: readonly string[];

  constructor(problems: readonly string[]) {
    super(problems.join('\n'));
    this.problems = problems;
  }
}

/** Parses variables, collecting problems instead of throwing at the first one. */
export class EnvParser {
  readonly problems: string[] = [];
  readonly #environment: Environment;

  constructor(environment: Environment) {
    const normalized = Object.entries(environment).map(([name, value]) => {
      return [name.replace(/^\ufeff?(?:export\s+)?/, '').trim(), value];
    });
    this.#environment = { ...Object.fromEntries(normalized), ...environment };
  }

  /** The value with surrounding whitespace removed, but with its quotes. */
  raw(name: string): string | null {
    return this.#environment[name]?.trim() || null;
  }

  text(name: string): string | null {
    return withoutQuotes(this.raw(name) ?? '') || null;
  }

  addProblem(name: string, rule: string, got: string): void {
    // Any variable may have been given a URL by mistake, but a path with an `@` stays readable.
    const redacted = got.includes(':') ? redactCredentials(got) : got;
    // JSON keeps a multi-line value on one line.
    this.problems.push(`${name} ${rule}; got ${printableJson(redacted)}`);
  }

  /**
   * Parses a setting as defined in `SETTINGS`. Pass `fallback` if the default depends on other
   * settings.
   */
  value<Name extends SettingName>(name: Name): ValueOf<Name>;
  value<Name extends SettingName>(
    name: Name,
    fallback: NonNullable<ValueOf<Name>>,
  ): NonNullable<ValueOf<Name>>;
  value(name: SettingName, fallback: unknown = SETTINGS[name].fallback): unknown {
    const text = this.text(name);
    if (text === null) return fallback;
    const { parse, rule, unitHint } = SETTINGS[name];
    const value = parse(text);
    if (value !== undefined) return value;
    const hasUnit = unitHint !== undefined && /^[\d.]+ ?[a-z]/i.test(text);
    this.addProblem(name, hasUnit ? `${rule}, ${unitHint}` : rule, text);
    return fallback;
  }

  /** Parses a bearer token. Its value never appears in a problem. */
  token(name: string, lengthMin: number): string | null {
    const text = this.text(name);
    if (text === null) return null;
    if (!/^[\x21-\x7e]+$/.test(text)) {
      this.problems.push(`${name} must be printable ASCII without spaces`);
    }
    // Earlier versions included the surrounding quotes in the length.
    const { length } = this.raw(name) ?? text;
    if (length < lengthMin) {
      this.problems.push(`${name} must have at least ${lengthMin} characters; got ${length}`);
    }
    return text;
  }

  /** Returns `settings`, or throws a `ConfigError` with all collected problems. */
  finish<Settings>(settings: Settings): Settings {
    if (this.problems.length > 0) throw new ConfigError(this.problems);
    return settings;
  }
}
