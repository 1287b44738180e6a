import type { TemplateResult } from "lit-html";
import { diagram, type Line } from "../drawing/diagram.ts";
import { type Flight, stage } from "../drawing/stage.ts";
import { arrivalWords, type Message, relation } from "./messages.ts";
import { roleAt, type Scene } from "./scenes.ts";

/** Each message is shown for at least this fraction of the scene, because fast messages would otherwise be invisible. */
const shownLeast = 0.06;

/** A message without a known arrival gets half-way. */
const reachOf = ({ arrivedAt }: Message): number => (arrivedAt === undefined ? 0.5 : 1);

/** The nodes with their roles at a point in time, and the messages in transit. */
export function stageOf(scene: Scene, at: number): TemplateResult {
  const least = (scene.to - scene.from) * shownLeast;
  const flights = scene.messages.flatMap((message): Flight[] => {
    const { from, to, kind, sentAt, arrivedAt = sentAt } = message;
    const done = (at - sentAt) / Math.max(least, arrivedAt - sentAt);
    return done >= 0 && done <= 1 ? [{ from, to, looks: kind, done: done * reachOf(message) }] : [];
  });
  const nodes = scene.nodes.map((id) => {
    const role = roleAt(scene, id, at);
    return { id, looks: role === "leader" ? "leader leads" : role };
  });
  return stage({ title: scene.title, nodes, flights });
}

/** The messages up to a point in time. Shows how each is causally related to the chosen one. */
export function diagramOf(
  scene: Scene,
  at: number,
  chosen: Message | undefined,
  choose: (message: Message) => void,
): TemplateResult {
  const lineOf = (message: Message): Line => {
    const { from, to, kind, what, sentAt, arrivedAt = sentAt, isLost } = message;
    const isUnknown = message.arrivedAt === undefined && !isLost;
    // A late message is still on its way when the diagram ends.
    const done = arrivedAt > scene.to ? (scene.to - sentAt) / (arrivedAt - sentAt) : 1;
    return {
      from,
      to,
      sentAt,
      endAt: Math.min(arrivedAt, scene.to),
      reach: done * reachOf(message),
      isLost,
      looks: `${kind} ${isUnknown ? "unknown" : ""} ${chosen ? relation(message, chosen) : ""}`,
      title: `${from} to ${to}: ${what} (${arrivalWords(message)})`,
      choose: () => choose(message),
    };
  };
  const { title, from, to, nodes, messages } = scene;
  const lanes = nodes.map((id) => ({ id, looks: roleAt(scene, id, at) }));
  return diagram({
    title,
    from,
    to,
    at,
    lanes,
    hasKeys: true,
    lines: messages.filter((one) => one.sentAt <= at).map(lineOf),
  });
}
