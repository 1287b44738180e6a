// Prisma's transactions join the outer one, so PostgreSQL does not end their local settings.
import { OptionError } from "@coterie/options";
import type { Ask } from "./finish-prepared.ts";
import { type FunctionSettings, readFunctionSettings } from "./function-settings.ts";
import type { SettingChange } from "./setting-changes.ts";

/** In the order of their first change. Null for a setting that the server does not know yet. */
type Values = Map<string, string | null>;

const deferredTriggers =
  "SELECT tgname FROM pg_catalog.pg_trigger WHERE tgdeferrable AND NOT tgisinternal AND tgenabled <> 'D'";

const isRole = (name: string): boolean => name === "role" || name === "session_authorization";

/**
 * Lets only the statements of an inner transaction see its local settings. The texts show the names, and the server the values.
 * It switches between statements, and not when an inner transaction ends, because those of several clients can overlap.
 */
export class LocalSettings {
  /** The inner transaction of the latest statement. */
  #current: number | undefined;
  /** The values that its local settings have replaced. */
  #replaced: Values = new Map();
  readonly #suspended: Map<number, Values> = new Map();
  #hasDeferredTriggers: boolean | undefined;
  #functionSettings: FunctionSettings | undefined;
  /** The values before the latest statement, of the settings that its functions may have changed. */
  #watched: Values = new Map();

  /** Call it before each query, in their order. Throws `OptionError` if a change could not be undone. */
  async before(ask: Ask, inner: number | undefined, changes: readonly SettingChange[]): Promise<void> {
    if (this.#watched.size > 0) await this.#noteChanges(ask);
    if (inner !== this.#current) await this.#switchTo(ask, inner);
    if (inner === undefined) return;
    const local = changes.filter(({ isLocal }) => isLocal).map(({ name }) => name ?? "");
    if (local.some((name) => name.startsWith("(")))
      throw new OptionError(
        "A $transaction of Prisma sets a local setting with a computed name, which could not be restored at its end. Pass the name as a string or a parameter.",
      );
    // A value for the session lasts. A reset may only be meant to end a local value, and must not end a weaker role too.
    for (const { name, value, isLocal } of changes)
      if (!isLocal && value !== undefined) this.#replaced.delete(name!);
    // A change of the session's user also resets the role.
    const names = local.flatMap((name) => (isRole(name) ? ["role", name] : name));
    const unsaved = [...new Set(names)].filter((name) => !this.#replaced.has(name));
    if (unsaved.length > 0) await this.#refuseDeferredTriggers(ask);
    for (const [name, value] of await read(ask, unsaved)) this.#replaced.set(name, value);
  }

  /** Call it after `before`, if the query may run a function or a trigger. */
  async watch(
    ask: Ask,
    text: string,
    values: readonly unknown[] | undefined,
    changes: readonly SettingChange[],
  ): Promise<void> {
    if (this.#current === undefined) return;
    this.#functionSettings ??= await readFunctionSettings(ask);
    const isHidden = (name: string): boolean =>
      !this.#replaced.has(name) && !changes.some((change) => change.name === name);
    const names = [...new Set(this.#functionSettings(text, values))].filter(isHidden);
    // The role comes last, so that it is restored first.
    this.#watched = await read(ask, [...names.filter((name) => !isRole(name)), ...names.filter(isRole)]);
  }

  async #noteChanges(ask: Ask): Promise<void> {
    const now = await read(ask, [...this.#watched.keys()]);
    for (const [name, value] of this.#watched)
      if ((now.get(name) ?? "") !== (value ?? "")) this.#replaced.set(name, value);
    this.#watched = new Map();
  }

  /** A deferred trigger runs at the vote, with the settings of that moment. The locks show the tables that were written. */
  async #refuseDeferredTriggers(ask: Ask): Promise<void> {
    this.#hasDeferredTriggers ??= (await ask(`${deferredTriggers} LIMIT 1`)).rows.length > 0;
    if (!this.#hasDeferredTriggers) return;
    const written =
      "SELECT relation FROM pg_catalog.pg_locks WHERE pid = pg_backend_pid() AND mode = 'RowExclusiveLock'";
    const [pending] = (await ask(`${deferredTriggers} AND tgrelid IN (${written}) LIMIT 1`)).rows;
    if (pending !== undefined)
      throw new OptionError(
        `The deferred trigger ${pending.tgname} would run with other settings than its write, because a $transaction of Prisma has local settings. Set them outside $transaction, for the whole transaction.`,
      );
  }

  async #switchTo(ask: Ask, inner: number | undefined): Promise<void> {
    if (this.#replaced.size > 0 || this.#suspended.has(inner!)) await this.#refuseDeferredTriggers(ask);
    if (this.#replaced.size > 0) {
      this.#suspended.set(this.#current!, await read(ask, [...this.#replaced.keys()]));
      // Backwards, because a role may be needed to undo what was set with it.
      await write(ask, [...this.#replaced].reverse());
    }
    const own: Values = this.#suspended.get(inner!) ?? new Map();
    this.#suspended.delete(inner!);
    this.#current = inner;
    this.#replaced = await read(ask, [...own.keys()]);
    await write(ask, [...own]);
  }
}

async function read(ask: Ask, names: readonly string[]): Promise<Values> {
  if (names.length === 0) return new Map();
  const columns = names.map((_, at) => `pg_catalog.current_setting($${at + 1}, true) AS v${at}`);
  const [row] = (await ask(`SELECT ${columns}`, [...names])).rows;
  return new Map(names.map((name, at) => [name, row[`v${at}`]]));
}

async function write(ask: Ask, values: readonly (readonly [string, string | null])[]): Promise<void> {
  // Setting the session's user resets the role, so the role follows it again.
  const role = values.filter(([name]) => name === "role");
  const all = values.flatMap((one) => (one[0] === "session_authorization" ? [one, ...role] : [one]));
  const calls = all.map((_, at) => `pg_catalog.set_config($${2 * at + 1}, $${2 * at + 2}, true)`);
  if (calls.length > 0) await ask(`SELECT ${calls}`, all.flat());
}
