import type { MessageInfo, Queue } from "@coterie/queue";
import { demandRemovable } from "@coterie/service-kit/internal";
import { counted, durationText } from "../format.ts";
import type { Cell, Panel, Row } from "../panel.ts";
import { failedTitle } from "./failed-jobs.ts";
import { linkToJob } from "./job-cells.ts";
import {
  checkTarget,
  detailsOf,
  identityOf,
  moveAction,
  moveExplanation,
  nameFor,
  previewOf,
  removeAction,
  targetField,
  timeActions,
  timeOf,
} from "./messages.ts";
import { type KnownQueue, type QueueReader, sizeOf, sumOf } from "./queue-reader.ts";
import { limitsText, settingsText } from "./queue-settings.ts";
import { isOpen, pageFrom } from "./services.ts";

const purge = "Delete all waiting messages";
const moveEverything = "Move all waiting messages";
/** A program that polls has no consumer between its calls, so only older messages count as stuck. */
const stuckMs = 60_000;

const isStuck = ({
  kind,
  owner,
  counts: { ready, held, consumers, isPaused, oldestAgeMs = 0 },
}: KnownQueue): boolean =>
  (kind === "work" || owner !== undefined) &&
  ready > 0 &&
  held + consumers === 0 &&
  !isPaused &&
  oldestAgeMs > stuckMs;

function stateOf(queue: KnownQueue): Extract<Cell, { text: unknown }> {
  const { consumers, held, isPaused } = queue.counts;
  if (isPaused) return { text: "paused", as: "badge", tone: "warn" };
  if (consumers > 0) return { text: counted(consumers, "worker"), as: "badge", tone: "good" };
  if (held > 0) return { text: "in use", as: "badge", tone: "good" };
  return { text: "no worker", as: "badge", tone: isStuck(queue) ? "bad" : "quiet" };
}

function queueRow(queue: KnownQueue, dead: KnownQueue | undefined, limits: string | undefined): Row {
  const { name, counts } = queue;
  const { ready, waiting, delayed, held, bytes, isPaused, oldestAgeMs } = counts;
  const failed = dead === undefined ? 0 : sizeOf(dead);
  return {
    id: name,
    cells: [
      { text: name, link: { panel: "Messages", within: name } },
      { ...stateOf(queue), note: limits },
      ...[ready + waiting - delayed, delayed, held].map((text) => ({ text })),
      failed === 0 ? 0 : { text: failed, tone: "bad", link: { panel: failedTitle, within: name } },
      { bytes },
      oldestAgeMs === undefined ? "" : durationText(oldestAgeMs),
    ],
    isProblem: isStuck(queue),
    actions: [isPaused ? "Resume" : "Pause", moveEverything, purge],
  };
}

export function queuesPanel(reader: QueueReader): Panel {
  const { cluster } = reader;
  /** Acts on each queue, and adds up the numbers that the calls return. */
  const each = async (
    ids: readonly string[],
    signal: AbortSignal,
    act: (queue: Queue) => Promise<unknown>,
  ): Promise<number> => {
    const queues = await reader.queues(signal);
    let sum = 0;
    for (const id of ids) sum += Number((await act(queues.existing(id))) ?? 0);
    return sum;
  };
  const named = (ids: readonly string[]): string =>
    ids.length === 1 ? `The queue ${ids[0]} was` : `${ids.length} queues were`;
  return {
    title: "Queues",
    columns: ["queue", "state", "waiting", "delayed", "running", "failed", "size", "oldest"],
    search: "Name of a queue",
    rows: ({ signal, search, pageOf }) =>
      pageFrom(cluster, "queues", async () => {
        const all = await reader.all(signal);
        const byName = new Map(all.map((queue) => [queue.name, queue]));
        // Dead letters are shown in the row of the queue that they came from. A search also finds their own queue.
        const shown = all.filter((queue) => {
          const { name, kind, sources, counts } = queue;
          if (kind === "internal") return counts.isPaused || name === search || isStuck(queue);
          const isOfInterest = kind === "dead" && (sources.length === 0 || counts.consumers > 0);
          return search !== "" || kind === "work" || counts.isPaused || isOfInterest;
        });
        const page = pageOf(
          shown,
          ({ name }) => name,
          ({ name }) => ({ id: name, cells: [] }),
        );
        const queues = await reader.queues(signal);
        const rows = page.rows.map(async ({ id }) => {
          const queue = byName.get(id)!;
          // The queue may have been removed since the listing.
          const limits = await limitsText(queues.existing(id), signal).catch(() => "limits unknown");
          return queueRow(queue, byName.get(queue.deadLetters ?? ""), limits);
        });
        return { ...page, rows: await Promise.all(rows), empty: "There are no queues." };
      }),
    actions: [
      {
        label: "Pause",
        async run(ids, signal) {
          await each(ids, signal, (queue) => queue.pause({ signal }));
          return `${named(ids)} paused. Messages are still accepted, but not delivered.`;
        },
      },
      {
        label: "Resume",
        async run(ids, signal) {
          await each(ids, signal, (queue) => queue.resume({ signal }));
          return `${named(ids)} resumed.`;
        },
      },
      {
        label: moveEverything,
        button: "Move",
        explanation: `Waiting and delayed jobs are moved. ${moveExplanation}`,
        field: targetField(reader),
        async run(ids, signal, { value }) {
          demandRemovable(ids);
          await checkTarget(reader, value, signal);
          if (ids.includes(value)) throw new Error(`Choose another queue than ${value}.`);
          const moved = await each(ids, signal, (queue) => queue.moveTo(value, { signal }));
          return `${counted(moved, "message was", "messages were")} moved to ${value}.`;
        },
      },
      {
        label: purge,
        button: "Purge",
        asksFirst: true,
        explanation: "Waiting and delayed messages are deleted. This cannot be undone.",
        async run(ids, signal) {
          demandRemovable(ids);
          const deleted = await each(ids, signal, (queue) => queue.purge({ signal }));
          return `${counted(deleted, "message was", "messages were")} deleted.`;
        },
      },
    ],
    async figures(signal) {
      if (!isOpen(cluster, "queues")) return [];
      const work = (await reader.all(signal)).filter(({ kind }) => kind === "work");
      return [
        { label: "Completed jobs", value: sumOf(work, ({ counts }) => counts.acknowledged), isTotal: true },
      ];
    },
  };
}

const stateWords = { ready: "waiting", delayed: "delayed", blocked: "waiting", held: "running" } as const;
const stateTones = { ready: undefined, delayed: "quiet", blocked: "quiet", held: "lead" } as const;

/** The messages of one queue. */
export function messagesPanel(reader: QueueReader): Panel {
  const { cluster } = reader;
  const rowOf = (message: MessageInfo): Row => {
    const { id, state, heldBy, dueInMs = 0, attempt, putAt, bytes, body } = message;
    const note = {
      ready: undefined,
      delayed: `for ${durationText(dueInMs)}`,
      blocked: message.childrenLeft ? "for its children" : "for its key",
      held: `on ${heldBy}`,
    }[state];
    return {
      ...identityOf(message),
      cells: [
        { text: `#${id}`, link: linkToJob(id) },
        { text: stateWords[state], as: "badge", tone: stateTones[state], note },
        attempt,
        { bytes },
        timeOf(putAt),
        previewOf(body),
      ],
      details: detailsOf(body),
      ...(state === "held" && { actions: [] }),
    };
  };
  return {
    title: "Messages",
    section: "Queues",
    isHidden: true,
    columns: ["message", "state", "attempts", "size", "put", "body"],
    search: "Number of a message",
    rows: (query) =>
      pageFrom(cluster, "queues", async () => {
        const queue = (await reader.all(query.signal)).find(({ name }) => name === query.within);
        if (queue === undefined) return { rows: [], empty: "There is no such queue." };
        const { consumers, isPaused } = queue.counts;
        const settings = await settingsText(
          (await reader.queues(query.signal)).existing(queue.name),
          query.signal,
        );
        return {
          ...(await reader.messages(queue.name, query, rowOf)),
          links: [{ text: failedTitle, link: { panel: failedTitle, within: queue.name } }],
          summary: `${counted(sizeOf(queue), "message")}, ${counted(consumers, "worker")}. ${settings}`,
          warning: isPaused ? "The queue is paused." : undefined,
          empty: "The queue is empty.",
        };
      }),
    nameOf: nameFor("message"),
    actions: [
      timeActions(reader, "message")[1],
      moveAction(reader, "message"),
      removeAction(reader, "Delete", "message"),
    ],
  };
}
