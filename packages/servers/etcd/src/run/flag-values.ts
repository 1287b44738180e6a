import { createRequire } from "node:module";
import { unquote } from "@coterie/options";
import { refuseRepeatedFlags } from "@coterie/options/internal";
import { EtcdOptionError } from "../errors.ts";
import { isKnown, own, switches } from "./flag-table.ts";

export type Variables = Readonly<Record<string, string | undefined>>;
type Entry = readonly [name: string, value: string];

const unitMs: Readonly<Record<string, number>> = {
  ns: 1e-6,
  us: 1e-3,
  ms: 1,
  s: 1_000,
  m: 60_000,
  h: 3_600_000,
};

const plainName = (name: string): string => name.replace(/^experimental-/, "");

export const flagOfVariable = (variable: string): string =>
  plainName(variable.slice("ETCD_".length).toLowerCase().replaceAll("_", "-"));

/** A running cluster may depend on the quotes in these values. */
const literal = ["data", "data-dir", "root-password", "initial-cluster-token"];

/** `docker run --env-file` and the lists of arguments in YAML keep the quotes that a shell would remove. */
const tidy = (entries: Iterable<Entry>): Entry[] =>
  Array.from(entries, ([name, value]) => [name, literal.includes(name) ? value : unquote(value)]);

/** The flags of a server. Arguments override the configuration file, which overrides environment variables. */
export class FlagValues {
  /** Empty values and switches that are off are included. */
  readonly #values: Map<string, string>;

  constructor(args: readonly string[], variables: Variables, readText: (file: string) => string) {
    const [inherited, given] = [tidy(ofVariables(variables)), tidy(ofArguments(args))];
    // Of etcd's flags, the last value counts, as in etcd. Operators override the flags of kubeadm in that way.
    const tokens = given
      .filter(([name]) => own.has(name))
      .map(([name, value]) => ({ kind: "option", name, value }));
    refuseRepeatedFlags(tokens, Object.fromEntries(given), EtcdOptionError);
    const file = new Map([...inherited, ...given]).get("config-file");
    this.#values = new Map([...inherited, ...(file ? ofFile(file, readText) : []), ...given]);
  }

  /** The flags that have a value, and the switches that are on. */
  get names(): string[] {
    return [...this.#values.keys()].filter((name) =>
      switches.has(name) ? this.isOn(name) : this.text(name),
    );
  }

  /** Whether the flag was given, even with an empty value. */
  has(name: string): boolean {
    return this.#values.has(name);
  }

  text(name: string): string | undefined {
    return this.#values.get(name) || undefined;
  }

  isOn(name: string): boolean | undefined {
    const text = this.text(name);
    if (text === undefined) return undefined;
    if (!/^(1|t|true|0|f|false)$/i.test(text)) throw this.invalid(name, "true or false");
    return /^[1t]/i.test(text);
  }

  list(name: string): string[] {
    return (this.text(name) ?? "")
      .split(",")
      .map((one) => one.trim())
      .filter((one) => one !== "");
  }

  integer(name: string, min: number, max: number = Number.MAX_SAFE_INTEGER): number | undefined {
    const text = this.text(name);
    if (text === undefined) return undefined;
    const value = text.trim() === "" ? Number.NaN : Number(text);
    if (Number.isInteger(value) && value >= min && value <= max) return value;
    throw this.invalid(
      name,
      `a whole number ${max === Number.MAX_SAFE_INTEGER ? `of at least ${min}` : `from ${min} to ${max}`}`,
    );
  }

  /** A duration as in Go, such as `1h30m`. A number without a unit has the given one. */
  durationMs(name: string, unit: string): number | undefined {
    const text = this.text(name)?.replace(/^\d+$/, `$&${unit}`);
    if (text === undefined) return undefined;
    const parts = [...text.matchAll(/(\d+(?:\.\d+)?)(ns|us|ms|s|m|h)/gy)];
    if (parts.map(([part]) => part).join("") !== text)
      throw this.invalid(name, "a duration such as 5s or 1h30m");
    return parts.reduce((sum, [, count, of]) => sum + Number(count) * unitMs[of!]!, 0);
  }

  choice<Choice extends string>(name: string, choices: readonly Choice[]): Choice | undefined {
    const text = this.text(name) as Choice | undefined;
    if (text === undefined || choices.includes(text)) return text;
    throw this.invalid(name, choices.join(" or "));
  }

  urls(name: string): URL[] {
    return this.list(name).map((text) => {
      const url = URL.canParse(text) ? new URL(text) : undefined;
      if (url !== undefined && /^https?:$/.test(url.protocol) && url.hostname !== "") return url;
      throw this.invalid(name, "a list of URLs such as http://127.0.0.1:2379");
    });
  }

  invalid(name: string, wanted: string): Error {
    return new EtcdOptionError(`--${name} must be ${wanted}, not ${JSON.stringify(this.text(name))}.`);
  }
}

/** Reads arguments as Go programs do: with one dash or two, and a value after `=` or in the next argument. */
function* ofArguments(args: readonly string[]): Iterable<Entry> {
  for (let i = 0; i < args.length; i++) {
    const [, written, attached] = /^--?([^=]+)(?:=(.*))?$/s.exec(args[i]!) ?? [];
    if (written === undefined)
      throw new EtcdOptionError(
        `${JSON.stringify(args[i])} is not a flag. Write a switch as --name or --name=false.`,
      );
    const name = written === "h" ? "help" : plainName(written);
    if (!isKnown(name))
      throw new EtcdOptionError(`--${written} is not a known flag. --help lists the flags.`);
    const value = attached ?? (switches.has(name) ? "true" : args[++i]);
    if (value === undefined || (attached === undefined && value.startsWith("--")))
      throw new EtcdOptionError(`--${written} needs a value.`);
    yield [name, value];
  }
}

function* ofVariables(variables: Variables): Iterable<Entry> {
  for (const [variable, value] of Object.entries(variables)) {
    if (!variable.startsWith("ETCD_") || !value) continue;
    const name = flagOfVariable(variable);
    // Kubernetes sets ETCD_PORT to the URL of a Service that is named etcd.
    if (isKnown(name) && !(name === "port" && value.includes("://"))) yield [name, value];
  }
}

/** The prefixes of the flags in the sections of a configuration file. */
const sections: ReadonlyMap<string, string> = new Map([
  ["client-transport-security", ""],
  ["peer-transport-security", "peer-"],
]);

function* ofFile(file: string, readText: (file: string) => string): Iterable<Entry> {
  let settings: unknown;
  try {
    // Most servers start without a file, and need not load the parser.
    const { parse } = createRequire(import.meta.url)("yaml") as typeof import("yaml");
    const text = readText(file);
    settings = parse(text) ?? {};
    // YAML would read the password 0123 as the number 123.
    if (isMapping(settings) && typeof settings["root-password"] === "number")
      settings["root-password"] = parse(text, { schema: "failsafe" })["root-password"];
  } catch (cause) {
    throw new EtcdOptionError(`--config-file ${file} cannot be read: ${(cause as Error).message}`, { cause });
  }
  if (!isMapping(settings))
    throw new EtcdOptionError(`--config-file ${file} must map names of flags to values.`);
  const entries = Object.entries(settings).flatMap(([key, value]) => {
    const prefix = sections.get(key);
    if (prefix === undefined || !isMapping(value ?? {})) return [[plainName(key), value] as const];
    return Object.entries(value ?? {}).map(([inner, of]) => {
      const name = inner.startsWith("allowed-") ? `${prefix || "client-"}cert-${inner}` : prefix + inner;
      return [name, of] as const;
    });
  });
  for (const [name, value] of entries) {
    if (!isKnown(name) || isMapping(value))
      throw new EtcdOptionError(`${name} in ${file} is not a known setting. --help lists the flags.`);
    if (value !== null && value !== "") yield [name, String(value)];
  }
}

function isMapping(value: unknown): value is Record<string, unknown> {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}
