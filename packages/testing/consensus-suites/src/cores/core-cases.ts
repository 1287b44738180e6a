import type { LogCase } from "@coterie/log-engine/contract";
import type { MessageBody } from "@coterie/replication/internal";
import { firstMembers } from "./different-first-members.ts";
import { lostMessages } from "./lost-messages.ts";
import { schedules } from "./schedules.ts";
import { surveys } from "./surveys.ts";
import { synchronisation } from "./synchronisation.ts";
import type { TriedCore } from "./table.ts";

/** Cases for every core with a leader. `own` lists the message kinds that are specific to this protocol. */
export function coreCases<Body extends MessageBody>(
  tried: TriedCore<Body>,
  own: readonly string[],
): LogCase[] {
  return [
    ...lostMessages(tried, own),
    ...firstMembers(tried),
    ...schedules(tried),
    ...synchronisation(tried),
    ...surveys(tried),
  ];
}
