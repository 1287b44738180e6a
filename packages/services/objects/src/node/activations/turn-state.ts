import { stateBytesMax } from "../../core/limits.ts";
import type { Draft } from "../../core/storage/draft.ts";
import type { ObjectType } from "../../core/types.ts";
import { decode, encode } from "../../core/values/json.ts";
import { ObjectValueError } from "../../errors.ts";

function frozen(value: unknown): unknown {
  if (typeof value !== "object" || ArrayBuffer.isView(value) || Object.isFrozen(value)) return value;
  for (const part of Object.values(Object.freeze(value!))) frozen(part);
  return value;
}

/** An object's state during one turn. It is decoded at its first use, and brought up to this version of the type. */
export class TurnState {
  readonly #type: ObjectType;
  readonly #before: Draft["record"];
  #loaded: { value: unknown } | undefined;
  #mayHaveNewFields = false;

  constructor(type: ObjectType, before: Draft["record"]) {
    this.#type = type;
    this.#before = before;
  }

  /** Migrates a state of an earlier version, even if the method does not use it. */
  migrate(): void {
    const { definition, version } = this.#type;
    const { state, version: from } = this.#before;
    if (state !== null && from < version && definition.migrate) this.#loaded = { value: this.#load(state) };
  }

  get(): unknown {
    const { state } = this.#before;
    this.#loaded ??= { value: state === null ? decode(this.#type.initial) : this.#load(state) };
    return this.#loaded.value;
  }

  frozenCopy(): unknown {
    return frozen(decode(encode(this.get(), "The state")));
  }

  set(value: unknown): void {
    // The new value may be the stored one, which still lacks the new fields.
    this.#mayHaveNewFields ||= this.#loaded === undefined && this.#type.fields !== undefined;
    this.#loaded = { value };
  }

  /** Goes back to `initial`. */
  reset(): void {
    this.#loaded = { value: decode(this.#type.initial) };
  }

  /** Throws `ObjectValueError` and `ObjectLimitError`. */
  encoded(): string {
    const state = this.#loaded
      ? encode(this.#loaded.value, "The state", stateBytesMax)
      : (this.#before.state ?? this.#type.initial);
    if (state === "")
      throw new ObjectValueError("The state must not be undefined. Use null, or object.delete().");
    return state;
  }

  /** The fields of `initial` that the new state lacks. Throws `ObjectValueError`. */
  absentFields(isDeleted: boolean): readonly string[] | undefined {
    const { fields } = this.#type;
    const { state: stored, absent } = this.#before;
    if (fields === undefined) return undefined;
    if (this.#loaded === undefined) return stored === null ? [] : absent;
    const { value } = this.#loaded;
    if (stored === null || isDeleted) return fields.absentIn(value);
    fields.demandNumbers(value, () => this.#load(stored));
    return fields.absentIn(value, absent);
  }

  /**
   * Whether the next call would find this state without a write. So a version that only reads leaves the stored state to the
   * version before it. The result of a `migrate` that uses the time or random numbers differs, and is stored.
   */
  isStored(state: string): boolean {
    const { definition, version } = this.#type;
    const { state: stored, version: from } = this.#before;
    if (stored === null) return false;
    const isMigrated = from < version && definition.migrate !== undefined;
    if (!(isMigrated || this.#mayHaveNewFields)) return state === stored;
    return state === encode(this.#load(stored), "The state");
  }

  /** Returns the stored state as methods see it: migrated, and with the new fields of `initial`. */
  #load(stored: string): unknown {
    const { definition, version, fields } = this.#type;
    const { version: from, absent } = this.#before;
    let [state, known] = [decode(stored), absent];
    if (from < version && definition.migrate) {
      // `migrate` may delete a field too.
      known &&= [...known, ...(fields?.presentIn(state) ?? [])];
      state = definition.migrate(state, from);
      if (state === undefined) throw new ObjectValueError("migrate must return the new state.");
      const [nan] = fields?.nanIn(state) ?? [];
      if (nan !== undefined && known && !stored.includes("NaN"))
        throw new ObjectValueError(
          `migrate has turned the field ${nan} into NaN. An object that has not changed since initial got a field still lacks that field, so give it a default in migrate.`,
        );
    }
    if (known && fields?.fill(state, known)) this.#mayHaveNewFields = true;
    return state;
  }
}
