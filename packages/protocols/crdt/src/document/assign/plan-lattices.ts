import { describe } from "../../arguments.ts";
import { CrdtError, InvalidArgumentError } from "../../errors.ts";
import { boolean, type Codec, INTEGER_MAX, integer, type Key } from "../../kernel/codec.ts";
import { normalizeKey } from "../../kernel/normalize.ts";
import type { Target } from "../contents/writing.ts";
import { checkedValue, fingerprint } from "../fingerprint.ts";
import type { CounterView } from "../leaves/counter.ts";
import { ownShare } from "../leaves/counter-ranges.ts";
import type { CounterStore } from "../leaves/counter-store.ts";
import type { ExtremeView } from "../leaves/extreme.ts";
import type { FlagView } from "../leaves/flag.ts";
import type { RegisterView, SiblingsWriter } from "../leaves/registers.ts";
import type { SetView } from "../leaves/sets.ts";
import type { Write } from "./assignment.ts";
import { checkedValues } from "./plan-lists.ts";
import { planListOf, planRecord } from "./plan-records.ts";

/** Plans everything that needs lattices: flags, counters, registers, sets, trees, records and lists of nested values. */
export function planLattice(target: Target): Write {
  const { kind } = target.entry.shape.schema;
  const planner = planners[kind];
  if (planner === undefined) throw new InvalidArgumentError(`A part of kind ${kind} cannot be assigned.`);
  try {
    return planner(target);
  } catch (error) {
    const isLeaf = target.entry.shape.leaf !== undefined;
    if (target.skipsRefused && isLeaf && error instanceof CrdtError) return undefined;
    throw error;
  }
}

/** Adds a planner that needs the code of its type, so that bundles without that type omit both. */
export function includePlanner(kind: string, planner: (target: Target) => Write): void {
  planners[kind] = planner;
}

const planners: Record<string, (target: Target) => Write> = {
  record: planRecord,
  listOf: planListOf,
  enableWinsFlag: planFlag,
  disableWinsFlag: planFlag,
  counter: planCounter,
  maxRegister: (target) => planExtreme(target, Math.max, "rise"),
  minRegister: (target) => planExtreme(target, Math.min, "fall"),
  lwwRegister: planRegister,
  mvRegister: planSiblings,
  orSet: planSet,
  removeWinsSet: planSet,
  gSet: planSet,
  twoPhaseSet: planSet,
};

function current<T>({ writing, entry }: Target): T {
  return writing.contents.value(entry) as T;
}

function codecOf({ entry }: Target): Codec<unknown> {
  return entry.shape.leaf!.codec!;
}

function planFlag(target: Target): Write<FlagView> {
  const value = checkedValue(boolean, target.value);
  return value === current(target) ? undefined : (flag) => (value ? flag.enable() : flag.disable());
}

function planCounter(target: Target): Write<CounterView> {
  if (target.value === current(target)) return undefined;
  const by = (checkedValue(integer, target.value) as number) - current<number>(target);
  const own = (ownShare((target.entry.store ?? []) as CounterStore, target.writing.replica)?.total ?? 0) + by;
  if (!Number.isSafeInteger(by) || Math.abs(own) > INTEGER_MAX)
    throw new InvalidArgumentError("This replica's share of the counter must stay between -2^52 and 2^52.");
  return (counter) => counter.add(by);
}

function planExtreme(target: Target, pick: typeof Math.max, direction: string): Write<ExtremeView> {
  const [value, before] = [target.value as number, current<number | undefined>(target)];
  if (value === before) return undefined;
  if (!Number.isFinite(value))
    throw new InvalidArgumentError(`Expected a finite number, not ${describe(value)}.`);
  if (pick(value, before ?? value) !== value)
    throw new InvalidArgumentError(`The register is at ${before} and can only ${direction}.`);
  return (register) => register.set(value);
}

function planRegister(target: Target): Write<RegisterView<unknown>> {
  const [codec, before] = [codecOf(target), current(target)];
  if (target.value === before) return undefined;
  if (target.value === undefined) return (register) => register.clear();
  const value = checkedValue(codec, target.value);
  if (before !== undefined && fingerprint(codec, before) === fingerprint(codec, value)) return undefined;
  return (register) => register.set(value);
}

function planSiblings(target: Target): Write<SiblingsWriter<unknown>> {
  const codec = codecOf(target);
  const values = checkedValues(target, codec);
  const [before, after] = [current<unknown[]>(target), values].map((all) =>
    all.map((one) => fingerprint(codec, one)).sort(),
  );
  if (before!.length === after!.length && before!.every((one, at) => one === after![at])) return undefined;
  return (register) => register.setAll(values);
}

function planSet(target: Target): Write<SetView<Key>> {
  const { shape, store } = target.entry;
  const codec = codecOf(target) as Codec<Key>;
  const before = new Set(current<Key[]>(target));
  const after = new Set(checkedValues(target, codec).map((one) => normalizeKey(codec, one as Key)));
  const removed = [...before].filter((one) => !after.has(one));
  const added = [...after].filter((one) => !before.has(one));
  if (shape.schema.kind === "gSet" && removed.length > 0)
    throw new InvalidArgumentError(`The set only grows, so it must still contain ${describe(removed[0])}.`);
  if (shape.schema.kind === "twoPhaseSet")
    for (const one of added)
      if ((store as ReadonlyMap<Key, unknown> | undefined)?.has(one))
        throw new InvalidArgumentError(
          `${describe(one)} was removed from the set and cannot be added again.`,
        );
  if (removed.length + added.length === 0) return undefined;
  return (set) => {
    for (const one of removed) set.delete(one);
    for (const one of added) set.add(one);
  };
}
