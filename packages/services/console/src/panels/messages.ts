// What the pages of jobs and of messages have in common.
import { inspect } from "node:util";
import type { MessageInfo, Queues } from "@coterie/queue";
import { demandRemovable } from "@coterie/service-kit/internal";
import { counted } from "../format.ts";
import type { Action, ActionContext, Cell, Field, Row } from "../panel.ts";
import type { QueueReader } from "./queue-reader.ts";

type Noun = "job" | "message";

/** A row's id names the queue, so that an action leaves a message alone that has moved since the user saw it. */
const idOf = ({ id, queue }: MessageInfo): string => `${id} ${queue}`;

/** After a restore, numbers are used again. The time of the put tells two messages with the same number apart. */
export const identityOf = (message: MessageInfo): Pick<Row, "id" | "revision"> => ({
  id: idOf(message),
  ...(message.putAt && { revision: message.putAt.getTime() }),
});

function partsOf(id: string): readonly [number: number, queue: string] {
  const [, number, queue = ""] = /^(\d+) (.*)$/s.exec(id) ?? [];
  return [Number(number), queue];
}

export const nameFor =
  (noun: Noun) =>
  (id: string): string =>
    `${noun} ${partsOf(id)[0] || id}`;

const taskKeys = [
  "input",
  "idempotencyKey",
  "replyTo",
  "scheduledAt",
  "onChildFailure",
  "trace",
  "run",
  "raw",
  "blocksRuns",
];

export function isTask(body: unknown): body is { readonly input: unknown } {
  if (typeof body !== "object" || body === null || !("input" in body)) return false;
  return Object.keys(body).every((key) => taskKeys.includes(key));
}

/** The input of a task, or the body of another message. */
export const inputOf = ({ body }: Pick<MessageInfo, "body">): unknown => (isTask(body) ? body.input : body);

/** The value in one line. */
export function previewOf(value: unknown): Cell {
  const limits = {
    depth: 2,
    maxStringLength: 80,
    maxArrayLength: 5,
    breakLength: Number.POSITIVE_INFINITY,
    compact: true,
  };
  return { text: inspect(value, limits), as: "code" };
}

export const detailsOf = (value: unknown): string =>
  inspect(value, { depth: 6, maxStringLength: 4_000, maxArrayLength: 100, breakLength: 60 });

export const timeOf = (date: Date | undefined): Cell => (date === undefined ? "" : { at: date.getTime() });

/** Finds the messages that are still in the queue where the user saw them. */
export async function stillQueued(
  queues: Queues,
  ids: readonly string[],
  signal: AbortSignal,
  { revisions }: ActionContext,
): Promise<MessageInfo[]> {
  const found = await Promise.all(ids.map((id) => queues.inspect(partsOf(id)[0], { signal })));
  return found.filter((one, i): one is MessageInfo => {
    if (one === null) return false;
    const { id, revision } = identityOf(one);
    return id === ids[i] && revision === (revisions.get(id) ?? revision);
  });
}

/** Like `stillQueued`, without the messages that a consumer holds. */
export const stillThere: typeof stillQueued = async (...given) =>
  (await stillQueued(...given)).filter(({ state }) => state !== "held");

/** Moves messages with one command for each pair of queues. Returns how many were moved. */
export async function moveAll(
  queues: Queues,
  messages: readonly MessageInfo[],
  targetOf: (message: MessageInfo) => string,
  signal: AbortSignal,
): Promise<number> {
  let moved = 0;
  for (const same of Map.groupBy(messages, (one) => JSON.stringify([one.queue, targetOf(one)])).values()) {
    const numbers = same.map(({ id }) => id);
    moved += (await queues.existing(same[0]!.queue).move(numbers, targetOf(same[0]!), { signal })).length;
  }
  return moved;
}

/** Says for how many of the rows an action has worked. Throws if it has worked for none. */
export function outcome(count: number, ids: readonly string[], noun: Noun, done: string): string {
  if (count === 0) throw new Error(`Nothing was changed: the ${noun} has left this list in the meantime.`);
  const rest = ids.length > count ? ` The other ${ids.length - count} had left this list.` : "";
  return `${counted(count, `${noun} was`, `${noun}s were`)} ${done}.${rest}`;
}

export function targetField(reader: QueueReader): Field {
  return {
    label: "To the queue",
    async prepare(_, signal) {
      const queues = (await reader.all(signal)).filter(({ kind }) => kind === "work");
      return { choices: queues.slice(0, 1_000).map(({ name }) => name) };
    },
  };
}

/** Throws unless the queue exists, so that a typing error creates no queue. */
export async function checkTarget(reader: QueueReader, target: string, signal: AbortSignal): Promise<void> {
  if (!(await reader.all(signal)).some(({ name }) => name === target))
    throw new Error(`There is no queue ${target}. Choose a queue that exists.`);
}

export const moveExplanation =
  "Jobs keep their ids and their expiry, and delayed jobs keep their times. Running jobs stay. The workers of the other queue must accept the inputs.";

export function moveAction(reader: QueueReader, noun: Noun): Action {
  return {
    label: "Move",
    explanation: moveExplanation,
    field: targetField(reader),
    async run(ids, signal, context) {
      const { value } = context;
      demandRemovable(ids.map((id) => partsOf(id)[1]));
      await checkTarget(reader, value, signal);
      const queues = await reader.queues(signal);
      const messages = await stillThere(queues, ids, signal, context);
      if (messages.some(({ queue }) => queue === value))
        throw new Error(`Choose another queue than ${value}.`);
      return outcome(await moveAll(queues, messages, () => value, signal), ids, noun, `moved to ${value}`);
    },
  };
}

/** `Run now` and `Reschedule`. */
export function timeActions(reader: QueueReader, noun: Noun): readonly [now: Action, later: Action] {
  const reschedule = async (
    ids: readonly string[],
    at: number,
    signal: AbortSignal,
    context: ActionContext,
  ): Promise<number> => {
    const queues = await reader.queues(signal);
    const messages = await stillThere(queues, ids, signal, context);
    const delayMs = Math.max(0, Math.round(at - reader.cluster.host.clock.wall()));
    const changes = messages.map(({ id, queue }) =>
      queues.existing(queue).reschedule(id, delayMs, { signal }),
    );
    return (await Promise.all(changes)).filter(Boolean).length;
  };
  return [
    {
      label: "Run now",
      run: async (ids, signal, context) =>
        outcome(await reschedule(ids, 0, signal, context), ids, noun, "made ready"),
    },
    {
      label: "Reschedule",
      field: {
        label: "Not before",
        type: "time",
        async prepare(ids, signal, context) {
          const [first] = await stillThere(await reader.queues(signal), ids.slice(0, 1), signal, context);
          return { value: new Date(reader.cluster.host.clock.wall() + (first?.dueInMs ?? 0)).toJSON() ?? "" };
        },
      },
      run: async (ids, signal, context) =>
        outcome(await reschedule(ids, Date.parse(context.value), signal, context), ids, noun, "rescheduled"),
    },
  ];
}

/** Deletes messages. A caller that waits for the output of a task is told. */
export function removeAction(reader: QueueReader, label: "Cancel" | "Delete", noun: Noun): Action {
  return {
    label,
    asksFirst: true,
    explanation: `The ${noun} is deleted from its queue. This cannot be undone.`,
    async run(ids, signal, context) {
      const queues = await reader.queues(signal);
      demandRemovable(ids.map((id) => partsOf(id)[1]));
      const remove = async ({ id, queue, body }: MessageInfo): Promise<boolean> => {
        if (isTask(body) && "replyTo" in body)
          return (await reader.cluster.tasks({ signal })).cancel(id, { signal });
        return (await queues.existing(queue).delete([id], { signal })).length > 0;
      };
      const results = await Promise.all((await stillThere(queues, ids, signal, context)).map(remove));
      return outcome(results.filter(Boolean).length, ids, noun, label === "Cancel" ? "cancelled" : "deleted");
    },
  };
}
