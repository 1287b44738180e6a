import { isId } from "../arguments.ts";
import { type EventualReport, type Finding, reportOf } from "../eventual/finding.ts";
import type { History } from "../history/operation.ts";
import {
  inSessions,
  type SessionGuarantee,
  type SessionOperation,
  sessionGap,
  sessionsOf,
} from "./session.ts";

/** The id of a write, unique per object. */
export type WriteId = string | number;

/** An operation on an object whose reads show which writes they contain, such as a log, a set or a feed. */
export type LogAction =
  | { readonly object: string | number; readonly type: "write"; readonly id: WriteId }
  | {
      readonly object: string | number;
      readonly type: "read";
      readonly ids: readonly WriteId[];
      /** Whether `ids` are in the order in which the replica applied them; false for a set. */
      readonly ordered: boolean;
    };

type ReadAction = Extract<LogAction, { type: "read" }>;
type Entry = SessionOperation<LogAction>;

const shape = {
  usage: '{ object, type: "write", id } or { object, type: "read", ids: array, ordered: boolean }',
  accepts: (action: LogAction): boolean =>
    action.type === "write"
      ? isId(action.id)
      : action.type === "read" &&
        Array.isArray(action.ids) &&
        action.ids.every(isId) &&
        typeof action.ordered === "boolean",
};

/** A write that must be visible before another write. */
interface Requirement {
  readonly guarantee: "monotonic-writes" | "writes-follow-reads";
  readonly id: WriteId;
  /** Index of the later write's operation. */
  readonly write: number;
}

/**
 * Checks the session guarantees of a system whose reads show which writes they contain. Uses the definitions of Terry et al. 1994 for
 * each object separately. `actionOf` describes an operation, or returns undefined to ignore it. O(total length of all reads), plus
 * writes times reads for each session.
 */
export function checkLogSessions<Input, Output>(
  history: History<Input, Output>,
  actionOf: (input: Input, output: Output) => LogAction | undefined,
): EventualReport<SessionGuarantee> {
  const sessions = sessionsOf(history, actionOf, shape);
  const findings = sessions.flatMap(judgeOwnReads);
  for (const ofObject of Map.groupBy(sessions, (session) => session[0]!.action.object).values()) {
    const requirements = requirementsOf(ofObject);
    for (const session of ofObject)
      for (const { index, action } of session)
        if (action.type === "read") findings.push(...judgeOrder(index, action, requirements));
  }
  const reads = sessions.map((session) => session.filter(({ action }) => action.type === "read"));
  return reportOf("checkLogSessions", findings, history, inSessions(reads), sessionGap(sessions));
}

/** Checks "read your writes" and "monotonic reads". */
function judgeOwnReads(session: readonly Entry[]): Finding<SessionGuarantee>[] {
  const findings: Finding<SessionGuarantee>[] = [];
  const written: { id: WriteId; index: number }[] = [];
  let lastRead: { ids: readonly WriteId[]; index: number } | undefined;
  for (const { index, action } of session) {
    if (action.type === "write") {
      written.push({ id: action.id, index });
      continue;
    }
    const ids = new Set(action.ids);
    const missing = (kind: SessionGuarantee, id: WriteId, earlier: number, did: string): void => {
      if (ids.has(id)) return;
      const story = `operation ${earlier} ${did} ${id}, then operation ${index} of the same session read ${action.object} without it`;
      findings.push({ kind, operations: [earlier, index], story });
    };
    for (const write of written) missing("read-your-writes", write.id, write.index, "wrote");
    for (const id of lastRead?.ids ?? []) missing("monotonic-reads", id, lastRead!.index, "read");
    lastRead = { ids: action.ids, index };
  }
  return findings;
}

/**
 * Returns for each write the writes that must come before it: the session's previous write, and the writes that the session has
 * read since. Requirements of the previous write are not repeated, because every read is checked against them too.
 */
function requirementsOf(sessions: readonly (readonly Entry[])[]): Map<WriteId, Requirement[]> {
  const requirements = new Map<WriteId, Requirement[]>();
  for (const session of sessions) {
    let pending: Omit<Requirement, "write">[] = [];
    for (const { index, action } of session) {
      if (action.type === "read") {
        for (const id of action.ids) pending.push({ guarantee: "writes-follow-reads", id });
        continue;
      }
      const own = pending.filter(({ id }) => id !== action.id);
      requirements.set(
        action.id,
        own.map((requirement) => ({ ...requirement, write: index })),
      );
      pending = [{ guarantee: "monotonic-writes", id: action.id }];
    }
  }
  return requirements;
}

/** Checks "monotonic writes" and "writes follow reads" for one read. */
function judgeOrder(
  index: number,
  read: ReadAction,
  requirements: ReadonlyMap<WriteId, readonly Requirement[]>,
): Finding<SessionGuarantee>[] {
  const findings: Finding<SessionGuarantee>[] = [];
  const place = new Map(read.ids.map((id, at) => [id, at]));
  for (const [at, id] of read.ids.entries()) {
    for (const { guarantee, id: earlier, write } of requirements.get(id) ?? []) {
      const earlierAt = place.get(earlier);
      if (earlierAt !== undefined && (!read.ordered || earlierAt < at)) continue;
      const how = earlierAt === undefined ? `without ${earlier}` : `with ${earlier} only after it`;
      const reason = guarantee === "monotonic-writes" ? "wrote" : "had read";
      const story = `operation ${index} read ${id} of ${read.object} ${how}, which the session of operation ${write} ${reason} before it wrote ${id}`;
      findings.push({ kind: guarantee, operations: [write, index], story });
    }
  }
  return findings;
}
