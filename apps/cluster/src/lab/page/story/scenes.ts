import type { ClusterTrace } from "../../trace/event.ts";
import type { NodeView, View } from "../../view/view.ts";
import { ask } from "../actions.ts";
import { leaderOf } from "../words.ts";
import { burstAround, endOf, type Message, messagesOf } from "./messages.ts";

/** A node's change to another role. */
interface RoleChange {
  readonly at: number;
  readonly role: string;
}

/** The messages and role changes of a short period, for a replay. */
export interface Scene {
  readonly title: string;
  readonly nodes: readonly string[];
  readonly messages: readonly Message[];
  readonly from: number;
  readonly to: number;
  readonly roles: ReadonlyMap<string, readonly RoleChange[]>;
  /** The node that started the rumor; undefined for other scenes. */
  readonly knew?: string | undefined;
}

const messagesMax = 150;
const electionPauseMs = 400;
const rumorMs = 900;

async function messages(query: string): Promise<readonly Message[]> {
  const answer = await ask(`trace?${query}`);
  return messagesOf((await answer.json()) as ClusterTrace);
}

interface Ending {
  readonly knew?: string;
  /** The scene's end is not before this time. */
  readonly until?: number;
}

function scene(
  title: string,
  { nodes }: View,
  shown: readonly Message[],
  { knew, until = 0 }: Ending = {},
): Scene {
  if (shown.length === 0) throw new Error("The running nodes have no record of such messages.");
  const [from, to] = [shown[0]!.sentAt, Math.max(until, endOf(shown))];
  const margin = Math.max(0.5, (to - from) * 0.04);
  const rolesOf = ({ id, report }: NodeView): readonly RoleChange[] =>
    report?.elections ?? (shown.some((one) => one.from === id) ? [] : [{ at: 0, role: "silent" }]);
  const roles = new Map(nodes.map((node) => [node.id, rolesOf(node)]));
  // A node may have been removed in the meantime.
  const ids = [...new Set([...nodes.map(({ id }) => id), ...shown.flatMap((one) => [one.from, one.to])])];
  return { title, nodes: ids, messages: shown, from: from - margin, to: to + margin, roles, knew };
}

/** When a node last won an election; 0 if no node reports one. */
export function lastWonAt({ nodes }: View): number {
  const won = nodes.flatMap(({ report }) => report?.elections ?? []).filter(({ role }) => role === "leader");
  return Math.max(0, ...won.map(({ at }) => at));
}

/** Returns a scene with the messages of the last election. */
export async function lastElection(view: View): Promise<Scene> {
  const at = lastWonAt(view);
  const bounds = { pauseMs: electionPauseMs, countMax: messagesMax };
  const burst = burstAround(await messages("kind=election&last=300"), at || Number.POSITIVE_INFINITY, bounds);
  return scene("The last election", view, burst, { until: at });
}

/** Returns a scene with the latest messages. */
export async function lastMoment(view: View): Promise<Scene> {
  const all = await messages("kind=log,heartbeat,election&last=300");
  return scene("The last messages", view, all.slice(-messagesMax));
}

/** Starts a rumor at a node, waits until it has spread, and returns a scene with its messages. */
export async function rumor(view: View): Promise<Scene> {
  const up = view.nodes.filter(({ report }) => report);
  const first = up.find(({ id }) => id !== leaderOf(view)?.id) ?? up[0];
  if (first === undefined) throw new Error("No node is running.");
  const began = Date.now();
  await ask(`lab/rumor/${first.id}`, { method: "POST" });
  await new Promise((resolve) => setTimeout(resolve, rumorMs));
  const all = (await messages("kind=rumor")).filter(({ sentAt }) => sentAt >= began - 1);
  return scene(`A rumor from ${first.id}`, view, all.slice(0, messagesMax), { knew: first.id });
}

/** A node's role at a point in time. In a rumor's scene, nodes that know the rumor look like leaders. */
export function roleAt({ roles, knew, messages: all }: Scene, id: string, at: number): string {
  if (knew !== undefined) {
    const heard = (message: Message): boolean => message.to === id && (message.arrivedAt ?? at + 1) <= at;
    return id === knew || all.some(heard) ? "leader" : "follower";
  }
  return roles.get(id)?.findLast((change) => change.at <= at)?.role ?? "follower";
}
