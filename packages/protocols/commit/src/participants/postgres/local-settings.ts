// Prisma's transactions join the outer one, so PostgreSQL does not end their local settings. Finds the statements that get one.
import type { DriverQuery } from "../driver-query.ts";
import type { ParticipantHost } from "../participant.ts";
import { type SettingChange, statementsOf } from "./setting-changes.ts";

interface Leftover {
  readonly value: string | undefined;
  /** The inner transactions that have set this value themselves. */
  readonly setters: Set<number>;
}

/** The settings of one transaction at one database, as far as the texts of its statements show them. */
class LocalSettings {
  /** The values that the program has set for the whole transaction. */
  readonly #lasting: Map<string, string | undefined> = new Map();
  readonly #leftovers: Map<string, Leftover> = new Map();

  /** Returns the names of the settings that the query gets from another inner transaction. */
  follow({ text, values, inner }: DriverQuery): string[] {
    const found = new Set<string>();
    for (const { changes, onlySets } of statementsOf(text, values)) {
      for (const change of changes) this.#apply(change, inner);
      if (onlySets) continue;
      for (const [name, { setters }] of this.#leftovers)
        if (inner === undefined || !setters.has(inner)) found.add(name);
    }
    return [...found];
  }

  #apply({ name, value: given, isLocal }: SettingChange, inner: number | undefined): void {
    if (name === undefined) {
      for (const settings of [this.#lasting, this.#leftovers])
        for (const one of settings.keys())
          if (one !== "role" && one !== "session_authorization") settings.delete(one);
      return;
    }
    const isCustom = name.includes(".");
    const value = (isCustom && given === "") || (name === "role" && given === "none") ? undefined : given;
    const lasting = this.#lasting.get(name);
    const leftover = this.#leftovers.get(name);
    const isSwitchedOff = isCustom && isOff(lasting) && isOff(value) && switchesOff(leftover, value);
    if (inner === undefined || !isLocal || value === lasting || isSwitchedOff) {
      this.#lasting.set(name, value);
      this.#leftovers.delete(name);
    } else if (leftover !== undefined && leftover.value === value) leftover.setters.add(inner);
    else this.#leftovers.set(name, { value, setters: new Set([inner]) });
  }
}

const isOff = (value: string | undefined): boolean => /^(?:off|false|f|no|0|)$/i.test(value ?? "");

/** A first `off` may itself be a bypass, as in `app.checks = off`, and a 0 after another number may be a tenant. */
function switchesOff(leftover: Leftover | undefined, value: string | undefined): boolean {
  if (value === undefined) return true;
  return !isOff(leftover?.value) && (value !== "0" || leftover?.value === "1");
}

const warningsMax = 64;

/** Warns once of each setting, so that a harmless one does not hide a bypass. It shows no value, which may be a secret. */
export class LocalSettingWarnings {
  readonly #participant: string;
  readonly #settingsOf: WeakMap<object, LocalSettings> = new WeakMap();
  readonly #warned: Set<string> = new Set();

  constructor(participant: string) {
    this.#participant = participant;
  }

  /** Call it for each query of a transaction's connection, in their order. */
  follow(host: ParticipantHost | undefined, connection: object, query: DriverQuery): void {
    if (!this.#settingsOf.has(connection)) this.#settingsOf.set(connection, new LocalSettings());
    const names = this.#settingsOf
      .get(connection)!
      .follow(query)
      .filter((name) => !this.#warned.has(name));
    if (names.length === 0 || this.#warned.size >= warningsMax) return;
    for (const name of names) this.#warned.add(name);
    const shown = names.map((name) =>
      /^[\w.]{1,128}$/.test(name) ? `the local setting "${name}"` : "a local setting",
    );
    host?.warn(
      `A statement at ${this.#participant} has run with ${shown.join(" and ")} of an earlier $transaction of Prisma. Inside coordinator.transaction, a local setting or role lasts until the whole transaction ends. Reset it at the end of its $transaction, or set it again at the start of each. If it should last, set it outside $transaction.`,
    );
  }
}
