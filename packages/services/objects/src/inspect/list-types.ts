import { OptionError } from "@coterie/options";
import { dataPrefix, dueKey, parseDue, runsPrefix, typePrefix } from "../core/keys.ts";
import { parkedAt } from "../core/storage/record.ts";
import { isTypeName } from "../core/types.ts";
import { idAt, listOf } from "../workflows/search/run-index.ts";
import { stuckText } from "../workflows/steps/stuck-steps.ts";
import { type Need, needOf } from "../workflows/without-worker/without-code.ts";
import { keysAt, type Reading, runIn, runRow } from "./reading.ts";
import type { RunRow, TypeAddress, TypeHealth, TypeView } from "./views.ts";

const typesMax = 1_000;
const countMax = 1_000;
const stepsPerCauseMax = 3;
/** A process that restarts has this long to come back before its types count as missing. */
const overdueMs = 10_000;

/** The types that have objects or workers, by name. It reads one key of each type. */
export async function listTypes(reading: Reading, prefix: string): Promise<TypeView[]> {
  const placement = await reading.placement(prefix);
  const members = [...placement.members.values()];
  const firstValues = new Map<string, string>();
  for (const { versions } of members) for (const type of versions.keys()) firstValues.set(type, "");
  const all = dataPrefix(prefix);
  for (let [from, reads] = [all, 0]; ; reads++) {
    const [first] = (await reading.range({ prefix: all, from }, 1)).entries;
    if (first === undefined) break;
    if (reads === typesMax)
      throw new OptionError(`There are more than ${typesMax} types below ${all}, which cannot be listed.`);
    const type = first.key.slice(all.length).split("/", 1)[0]!;
    const isOwn = isTypeName(type) && first.key.startsWith(typePrefix(prefix, type));
    if (isOwn) firstValues.set(type, first.value);
    // "0" follows "/".
    from = isOwn ? `${all}${type}0` : `${first.key}\0`;
  }
  const types: TypeView[] = [];
  for (const type of [...firstValues.keys()].sort()) {
    const isWorkflow =
      placement.isWorkflow(type) ||
      (!placement.isPlainObject(type) &&
        ((await reading.range({ prefix: `${runsPrefix(prefix)}${type}/` }, 1)).entries.length > 0 ||
          isRun(firstValues.get(type)!)));
    const workers = members.filter(({ versions }) => versions.has(type)).length;
    types.push({ prefix, type, isWorkflow, workers });
  }
  return types;
}

/** Stored runs may have no index that would show their workflow. */
function isRun(record: string): boolean {
  try {
    return runIn(record) !== undefined;
  } catch {
    return false;
  }
}

export async function hasObjects(reading: Reading, { prefix, type }: TypeAddress): Promise<boolean> {
  return (await reading.range({ prefix: typePrefix(prefix, type) }, 1)).entries.length > 0;
}

export async function healthOf(reading: Reading, view: TypeView): Promise<TypeHealth> {
  const { prefix, type, isWorkflow } = view;
  const placement = await reading.placement(prefix);
  const due = async (from: number, to: number): Promise<ReturnType<typeof parseDue>[]> => {
    const keys = { from: dueKey(prefix, type, from), to: dueKey(prefix, type, to) };
    return (await reading.range(keys, countMax)).entries.map((entry) => parseDue(prefix, entry));
  };
  const overdue = await due(0, Math.max(1, Math.floor(reading.clock.wall() - overdueMs)));
  const [failed, lastFailed] = isWorkflow ? await count(reading, view, "failed") : [0];
  const [blocked, lastBlocked] = isWorkflow ? await count(reading, view, "blocked") : [0];
  const needs: Need[] = [];
  for (const { name } of overdue.filter(({ version }) => placement.newest(type) < Math.max(1, version))) {
    const record = await reading.get(keysAt({ prefix, type, name }).record);
    if (record) needs.push(needOf(name, record.value, reading.clock.wall()));
  }
  const hasNoCode = isWorkflow && view.workers === 0;
  const [orphaned] = hasNoCode && placement.members.size > 0 ? await count(reading, view, "running") : [0];
  const stuck = isWorkflow && !hasNoCode && (await stuckOf(reading, view));
  return {
    ...(orphaned > 0 && { orphaned }),
    ...(stuck && { stuck }),
    ...(hasNoCode && needs.includes("deletion") && { hasExpired: true }),
    ...{ ...view, failed, lastFailed, blocked, lastBlocked },
    stranded: needs.filter((need) => need === "code").length,
    parked: (await due(parkedAt, parkedAt + 1)).length,
    isIndexed: !isWorkflow || (await reading.isIndexed(view)) || !(await hasObjects(reading, view)),
  };
}

/** A store may have stale entries, so the records decide. */
async function stuckOf(reading: Reading, { prefix, type }: TypeAddress): Promise<TypeHealth["stuck"]> {
  const list = listOf(prefix, type, "stuck", "");
  const names: string[] = [];
  /** By cause, and then by the name of the step. */
  const reasons = new Map<string, Map<string, string>>();
  for (const { key } of (await reading.range({ prefix: list }, countMax)).entries) {
    const name = idAt(key.slice(list.length));
    const run = (await reading.run({ prefix, type, name }).catch(() => undefined))?.run;
    const steps = run?.status === "running" ? run.open.filter(({ stuck }) => stuck) : [];
    if (steps.length > 0) names.push(name);
    for (const step of steps) {
      const same = reasons.get(step.stuck!) ?? new Map<string, string>();
      if (same.size < stepsPerCauseMax) reasons.set(step.stuck!, same.set(step.name, stuckText(step)));
    }
  }
  if (names.length === 0) return undefined;
  const reason = [...reasons.values()].flatMap((same) => [...same.values()]).join(" ");
  return { count: names.length, name: names.at(-1)!, reason, causes: [...reasons.keys()] };
}

async function count(
  reading: Reading,
  { prefix, type }: TypeAddress,
  status: "failed" | "blocked" | "running",
): Promise<[count: number, last?: RunRow | undefined]> {
  const list = listOf(prefix, type, status, "");
  const { entries } = await reading.range({ prefix: list }, countMax);
  if (entries.length === 0) return [0];
  // The entries are in the order of the starts. Their revisions tell which run has got its status last.
  const last = entries.reduce((a, b) => (b.revision > a.revision ? b : a));
  const address = { prefix, type, name: idAt(last.key.slice(list.length)) };
  const found = await reading.run(address).catch(() => undefined);
  return [entries.length, found && runRow(address, found.run)];
}
