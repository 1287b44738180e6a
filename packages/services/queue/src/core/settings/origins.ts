// Decides between the three origins of a setting: an override, a job's definition, and the default. Changes no state.
import type { Queue } from "../queue.ts";
import type { State } from "../state.ts";
import { type Declared, defaultsOf, type Override, type QueueSettings } from "./settings.ts";

/** What has set each option that does not simply have its default. `configure` includes `open` and operators. */
export type Origins = Readonly<Record<string, "definition" | "configure">>;

/** The settings of an `open-queue`. `reset` names the overrides that end. */
export type Change = Partial<QueueSettings> & { readonly reset?: readonly string[] | undefined };

export interface Resolved {
  /** The values of the options that the change concerns. Undefined stands for the default. */
  readonly values: Declared;
  readonly declared: Declared | undefined;
  readonly overrides: Queue["overrides"];
}

/** If one of these returns to a lower default, the queue deletes, fails, refuses or misses something. */
const protective = [
  "keepMs",
  "keepMax",
  "rememberMs",
  "attemptsMax",
  "lostAttemptsMax",
  "bytesMax",
  "failureQueue",
  "subjects",
];

export const isSame = (a: unknown, b: unknown): boolean => JSON.stringify(a) === JSON.stringify(b);

/** The definitions of the queue's running workers, the latest first. */
export function runningDefinitions({ sessions }: State, { name }: Queue): Declared[] {
  return [...sessions.values()]
    .flatMap(({ declarations }) => declarations?.get(name) ?? [])
    .sort((a, b) => b.index - a.index)
    .flatMap(({ definitions }) => definitions.toReversed());
}

/** A stored queue may have the queue of `onFailure` from a worker that did not declare it. */
function isHook({ queues }: State, { name }: Queue, value: unknown): boolean {
  const settings = value === `${name}.failures` ? queues.get(value)?.settings : undefined;
  return settings?.attemptsMax === Number.POSITIVE_INFINITY && settings.deadLetters !== null;
}

function declaredOf(state: State, queue: Queue): Declared {
  const { declared, failureQueue } = queue.settings;
  return { ...declared, ...(isHook(state, queue, failureQueue) && { failureQueue }) };
}

/** Only a queue with a definition records its overrides, since version 11. The others show in their values. */
function overridesOf(state: State, queue: Queue): Record<string, Override> {
  const declared = declaredOf(state, queue);
  const overrides = { ...queue.overrides };
  for (const [name, expected] of Object.entries({ ...defaultsOf(queue.name), ...declared })) {
    const value = queue.settings[name as keyof QueueSettings];
    if (value !== undefined && !isSame(value, expected))
      overrides[name] ??= { value, replaced: name in declared ? [declared[name]] : [] };
  }
  return overrides;
}

function holds(override: Override | undefined, declared: unknown): override is Override {
  return (
    override !== undefined &&
    (declared === undefined || override.replaced.some((one) => isSame(one, declared)))
  );
}

export function originsOf(state: State, queue: Queue): Origins {
  const [declared, overrides] = [declaredOf(state, queue), overridesOf(state, queue)];
  return Object.fromEntries(
    Object.keys({ ...declared, ...overrides }).map((name) => [
      name,
      holds(overrides[name], declared[name]) ? "configure" : "definition",
    ]),
  );
}

/** Adds the options that the definition lacks, and that other workers may still rely on. Before version 12, only protective ones. */
function withProtection(state: State, queue: Queue, definition: Declared): Declared {
  const running = runningDefinitions(state, queue);
  const others = [...running];
  const hasUnknown = [...queue.sessions.keys()].some(({ declarations }) => !declarations?.has(queue.name));
  if (hasUnknown || state.time < queue.reviewAt) others.push(declaredOf(state, queue));
  const defaults = defaultsOf(queue.name);
  const all = { ...definition };
  for (const name of protective.filter((one) => !(one in definition)))
    for (const { [name]: value } of others)
      if (typeof value === "number" ? value > Number(all[name] ?? defaults[name]) : value && !all[name])
        all[name] = value;
  if (state.isVersion12)
    for (const [name, value] of running.flatMap(Object.entries)) if (!(name in all)) all[name] = value;
  return all;
}

export function resolve(state: State, queue: Queue, change: Change): Resolved {
  const { declared: definition, reset = [], isBytesMaxChosen: _, ...given } = change;
  const before = declaredOf(state, queue);
  const declared = { ...(definition ? withProtection(state, queue, definition) : before) };
  const overrides = overridesOf(state, queue);
  const known = [declared, ...runningDefinitions(state, queue)];
  for (const name of reset) delete overrides[name];
  for (const [name, value] of Object.entries(given)) {
    // A worker also sends its definition as plain settings.
    if (definition && isSame(definition[name], value)) continue;
    if (name === "failureQueue" && isHook(state, queue, value)) {
      declared[name] = value;
      delete overrides[name];
    } else {
      const others = known
        .filter((one) => name in one)
        .map((one) => [JSON.stringify(one[name]), one[name]] as const);
      overrides[name] = { value, replaced: [...new Map(others).values()] };
    }
  }
  const values = [...Object.keys({ ...before, ...declared, ...given }), ...reset].map((name) => {
    const override = overrides[name];
    return [name, holds(override, declared[name]) ? override.value : declared[name]];
  });
  const isDefined = (definition ?? queue.settings.declared) !== undefined;
  return {
    values: Object.fromEntries(values),
    declared: isDefined ? declared : undefined,
    overrides: isDefined ? overrides : {},
  };
}

/** The options whose overrides a definition had suspended, and which this change sets back to them. */
export function returningOverrides(queue: Queue, resolved: Resolved): string[] {
  return Object.keys(changedValues(queue, resolved)).filter((name) => {
    const override = queue.overrides[name];
    return override === resolved.overrides[name] && holds(override, resolved.declared?.[name]);
  });
}

/** The values that differ from the queue's. */
export function changedValues({ name, settings }: Queue, { values }: Resolved): Declared {
  const defaults = defaultsOf(name);
  return Object.fromEntries(
    Object.entries(values).flatMap(([option, value]) => {
      const current = settings[option as keyof QueueSettings];
      const wanted = value === undefined && current !== undefined ? defaults[option] : value;
      return isSame(current, wanted) ? [] : [[option, wanted]];
    }),
  );
}
