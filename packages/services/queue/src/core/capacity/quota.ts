// How the queues share the group's limit. The rules that depend on `followsQuota` apply since the `upgrade` to version 6.
import { limits } from "../limits.ts";
import type { QueueSettings } from "../settings/settings.ts";

/** The parts of the state on which the shares depend. */
export interface Quota {
  readonly followsQuota: boolean;
  readonly bytesMax: number;
  readonly steadyBytes?: number | undefined;
}

interface Named {
  readonly name: string;
  readonly settings: QueueSettings;
}

/** Stored logs put the outputs of jobs into these queues, even if the group is full. */
export function isForReplies(queue: string): boolean {
  return queue.startsWith("replies.") || queue === "coterie.replies";
}

/** How large the messages of all queues for replies may become, even if the group is full. */
export function replyReserveOf({ followsQuota, bytesMax }: Quota): number {
  return followsQuota ? Math.max(limits.reserveBytesMin, Math.floor(bytesMax / 16)) : 0;
}

export function hasChosenLimit({ bytesMax, isBytesMaxChosen }: QueueSettings): boolean {
  return bytesMax !== limits.queueBytesMax || Boolean(isBytesMaxChosen);
}

/** The limit of a queue. Unless a program has chosen one, a queue may take half of a large group. */
export function bytesMaxOf({ followsQuota, bytesMax }: Quota, { name, settings }: Named): number {
  if (!followsQuota || hasChosenLimit(settings) || isForReplies(name)) return settings.bytesMax;
  return Math.max(settings.bytesMax, Math.floor(bytesMax / 2));
}

/** The settings with the limit that applies now. */
export function shownSettings(quota: Quota, queue: Named): QueueSettings {
  return { ...queue.settings, bytesMax: bytesMaxOf(quota, queue) };
}

/** Whether a generation of remembered ids must end early. With a steady quota, ids stay, and a full group refuses new ones. */
export function areTooManyIds(
  { followsQuota, bytesMax, steadyBytes }: Quota,
  count: number,
  bytes: number,
): boolean {
  return steadyBytes === undefined && count >= limits.idsMax / 2 && (!followsQuota || bytes >= bytesMax / 8);
}
