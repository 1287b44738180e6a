import type { Host } from "@coterie/node-kit";
import type { HistoryReports } from "../../replicated-log.ts";
import { warnOnce } from "../warn-once.ts";

/** Calls `listener` once if the log continues from restored data. */
export function whenRestored(log: object, listener: () => void): void {
  const member: Partial<HistoryReports> = log;
  // Not every replicated log reports this fact, or has the event.
  if (member.inspect?.().continuesFromCopy === undefined) return;
  let isKnown = false;
  const check = (): void => {
    if (isKnown || !member.inspect!().continuesFromCopy) return;
    isKnown = true;
    listener();
  };
  check();
  // A member finds that all folders were restored before it takes part in an election.
  member.on?.("role", check);
}

/** Warns once for each host if a group continues from restored data, because the other groups' copies may be from other moments. */
export function warnIfRestored(host: Host, group: string, log: object): void {
  whenRestored(log, () =>
    warnOnce(
      host,
      `Group "${group}" continues from restored data, so transactions may be incomplete: one participant may have changes that another lacks. Copies that were made with all nodes stopped are sound. Otherwise, check the data of all participants. See "Backups" in docs/in-doubt.md of @coterie/commit.`,
      "restored data",
    ),
  );
}
