import type { ChosenSchedule } from "../options.ts";
import { fingerprintOf } from "./identity.ts";

/** The arguments of `every`. Stored schedules contain the field names. */
export interface Declaration extends Omit<ChosenSchedule, "stored"> {
  readonly name: string;
  readonly pattern: string;
  readonly input: unknown;
  /** The program has not set `catchUp`, so a run that falls into a restart is added afterwards. A stored record may lack it. */
  readonly addsLate?: boolean | undefined;
  /** The program has not set `stored: true`, so a process should declare the schedule. A stored record may lack it. */
  readonly needsCode?: boolean | undefined;
  /** No schema has checked the input. A stored record may lack it. */
  readonly isRaw?: boolean | undefined;
  /** Without `timeZone`: the time zone of the process that has declared it. */
  readonly localZone?: string | undefined;
}

export type Times = Pick<Declaration, "pattern" | "timeZone" | "localZone">;

const texts: Map<string, string> = new Map();
const textsMax = 1_000;

/** Returns an equal text that is already in memory, if there is one. */
function common<Text extends string | undefined>(text: Text): Text {
  if (text === undefined) return text;
  if (!texts.has(text)) {
    if (texts.size === textsMax) texts.clear();
    texts.set(text, text);
  }
  return texts.get(text) as Text;
}

/** A copy that takes little memory: it has a fixed shape, and shares the texts that many schedules have in common. */
export function compact(declaration: Declaration): Declaration {
  const { name, pattern, input, timeZone, localZone, id, overlap, catchUp, key, priority, ttlMs } =
    declaration;
  return {
    name: common(name),
    pattern,
    input,
    timeZone: common(timeZone),
    localZone: common(localZone),
    id,
    overlap: common(overlap),
    catchUp: common(catchUp),
    key,
    priority,
    ttlMs,
    addsLate: declaration.addsLate,
    needsCode: declaration.needsCode,
    isRaw: declaration.isRaw,
    ...(declaration.tags && { tags: declaration.tags }),
  };
}

/** The same in all processes that declare this schedule. */
export function identityOf({ name, pattern, input, timeZone, key, id }: Declaration): string {
  return id === undefined ? fingerprintOf([name, pattern, input, timeZone, key]) : identityOfId(name, id);
}

export function identityOfId(name: string, id: string): string {
  return fingerprintOf([name, id]);
}

/** Differs if any argument differs. */
export function versionOf(declaration: Declaration): string {
  const { pattern, input, overlap, catchUp, key, priority, ttlMs, tags = [] } = declaration;
  return fingerprintOf([
    pattern,
    input,
    zoneOf(declaration),
    overlap,
    catchUp,
    key,
    priority,
    ttlMs,
    ...tags,
  ]);
}

/** Equal for versions that add their runs at the same times. */
export function timesOf(declaration: Declaration): string {
  return [declaration.pattern, zoneOf(declaration), declaration.catchUp].join();
}

/** Undefined: the time zone of this process. */
export function zoneOf({ timeZone, localZone }: Times): string | undefined {
  return timeZone ?? localZone;
}

export function titleOf({ name, pattern }: Declaration): string {
  return `schedule ${JSON.stringify(pattern)} of ${name}`;
}
