import { type EventualReport, type Finding, reportOf } from "../eventual/finding.ts";
import type { History } from "../history/operation.ts";
import { inSessions, type SessionGuarantee, sessionGap, sessionsOf } from "./session.ts";

/** An operation on an object with numbered versions, and the version that it wrote or read. */
export interface VersionAction {
  readonly object: string | number;
  readonly type: "read" | "write";
  readonly version: number;
}

const shape = {
  usage: '{ object, type: "read" or "write", version: number }',
  accepts: ({ type, version }: VersionAction): boolean =>
    (type === "read" || type === "write") &&
    (typeof version === "bigint" || (typeof version === "number" && !Number.isNaN(version))),
};

/**
 * Checks the session guarantees of a system whose objects have numbered versions, such as revisions or timestamps. `actionOf` describes
 * an operation, or returns undefined to ignore it. O(n log n).
 */
export function checkVersionSessions<Input, Output>(
  history: History<Input, Output>,
  actionOf: (input: Input, output: Output) => VersionAction | undefined,
): EventualReport<SessionGuarantee> {
  const findings: Finding<SessionGuarantee>[] = [];
  const sessions = sessionsOf(history, actionOf, shape);
  for (const session of sessions) {
    const latest: Record<"read" | "write", { index: number; version: number } | undefined> = {
      read: undefined,
      write: undefined,
    };
    for (const { index, action } of session) {
      const { type, version, object } = action;
      for (const before of ["write", "read"] as const) {
        const earlier = latest[before];
        // A read may return the same version again, but a write must create a new one.
        if (!earlier || version > earlier.version) continue;
        if (type === "read" && version === earlier.version) continue;
        findings.push({
          kind: guarantee(before, type),
          operations: [earlier.index, index],
          story: `operation ${earlier.index} ${did(before)} version ${earlier.version} of ${object}, then operation ${index} of the same session ${did(type)} version ${version}`,
        });
      }
      if (!latest[type] || latest[type].version < version) latest[type] = { index, version };
    }
  }
  return reportOf("checkVersionSessions", findings, history, inSessions(sessions), sessionGap(sessions));
}

function guarantee(before: "read" | "write", then: "read" | "write"): SessionGuarantee {
  if (then === "read") return before === "write" ? "read-your-writes" : "monotonic-reads";
  return before === "write" ? "monotonic-writes" : "writes-follow-reads";
}

function did(type: "read" | "write"): string {
  return type === "read" ? "read" : "wrote";
}
