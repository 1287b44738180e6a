// Panels for @coterie/console.
import { isUtf8 } from "node:buffer";
import { inspect } from "node:util";
import type { Cell, Panel, Row } from "@coterie/console";
import type { State } from "./core/state.ts";
import { BrokerOptionError } from "./errors.ts";
import type { Broker, MessageReport, QueueReport } from "./node/broker.ts";
import { Server } from "./node/server.ts";

/** Messages can only be read from the head of a queue, so each page also reads the pages before it. */
const messagesMax = 10_000;
const bodyBytesShown = 5_000;
/** Rates cover the time between two views of the queues, and at least this time. */
const sampleMs = 1_000;

type Warning = () => string | undefined;

/** A queue's name, followed by its vhost unless that is `/`. AMQP allows any character in both, so the id is JSON. */
const idOf = ({ name, vhost }: Pick<QueueReport, "name" | "vhost">): string => JSON.stringify([name, vhost]);
const queueOf = (id: string): readonly [name: string, vhost: string] => JSON.parse(id);
const nameOf = (name: string, vhost: string): string => (vhost === "/" ? name : `${name} (vhost ${vhost})`);
const messages = (count: number): string => (count === 1 ? "1 message was" : `${count} messages were`);

/** The panels of a broker node: queues, messages, exchanges and connections. Throws `BrokerOptionError`. */
export function brokerPanels(broker: Broker): readonly Panel[] {
  if (!(broker instanceof Server))
    throw new BrokerOptionError("brokerPanels needs a broker from createBroker.");
  // A snapshot replaces the state.
  const state = (): State => broker.machine.state;
  const warning: Warning = () =>
    broker.leader === null ? "The broker has no leader, so this node's data may be out of date." : undefined;
  return [
    queuesPanel(broker, warning),
    messagesPanel(broker),
    exchangesPanel(state),
    connectionsPanel(state),
  ].map((panel) => ({
    ...panel,
    rows: async (query) => ({ ...(await panel.rows(query)), warning: warning() }),
  }));
}

type Sample = { readonly at: number; readonly queues: ReadonlyMap<string, QueueReport> };
type Samples = readonly [older: Sample, newer: Sample];

function sampleOf(broker: Server): Sample {
  return { at: broker.clock.now(), queues: new Map(broker.queues().map((queue) => [idOf(queue), queue])) };
}

function queueRow(queue: QueueReport, [older, newer]: Samples): Row {
  const { name, vhost, messages, held, consumers, bytes } = queue;
  const id = idOf(queue);
  const link = { panel: "Broker messages", within: nameOf(name, vhost) };
  const numbers = [messages, held, consumers].map((text) => ({ text }));
  const totals = (["published", "acknowledged"] as const).map((total): Cell => {
    const [from, to] = [older, newer].map(({ queues }) => queues.get(id)?.[total] ?? Number.NaN);
    const rate = Math.round(((to! - from!) * 1_000) / (newer.at - older.at));
    return { text: queue[total], note: rate > 0 ? `${rate}/s` : undefined };
  });
  return { id, cells: [{ text: name, link }, vhost, ...numbers, ...totals, { bytes }] };
}

function queuesPanel(broker: Server, warning: Warning): Panel {
  let samples: Samples = [sampleOf(broker), sampleOf(broker)];
  return {
    title: "Broker queues",
    section: "Broker",
    tab: "Queues",
    columns: ["queue", "vhost", "ready", "unacknowledged", "consumers", "published", "acknowledged", "size"],
    search: "Name of a queue",
    async rows({ pageOf }) {
      if (broker.clock.now() - samples[1].at >= sampleMs) samples = [samples[1], sampleOf(broker)];
      const keyOf = ({ name, vhost }: QueueReport): string => `${name} ${vhost}`;
      return pageOf(broker.queues(), keyOf, (queue) => queueRow(queue, samples));
    },
    nameOf: (id) => nameOf(...queueOf(id)),
    actions: [
      {
        label: "Move",
        field: {
          label: "To the queue",
          async prepare([id]) {
            const [own, vhost] = queueOf(id!);
            const others = broker.queues().filter((queue) => queue.vhost === vhost && queue.name !== own);
            return { choices: others.slice(0, 1_000).map(({ name }) => name) };
          },
        },
        explanation: "Moves all ready messages.",
        async run(ids, signal, { value }) {
          let moved = 0;
          for (const [name, vhost] of ids.map(queueOf))
            moved += await broker.move(name, value, { vhost, signal });
          return `${messages(moved)} moved to ${value}.`;
        },
      },
      {
        label: "Purge",
        asksFirst: true,
        explanation: "Deletes all ready messages. This cannot be undone.",
        async run(ids, signal) {
          let deleted = 0;
          for (const [name, vhost] of ids.map(queueOf))
            deleted += await broker.purge(name, { vhost, signal });
          return `${messages(deleted)} deleted.`;
        },
      },
    ],
    async problems() {
      const full = broker.isFull
        ? "The broker is full, and blocks publishers. Consume or purge messages."
        : undefined;
      return [warning(), full].filter((text) => text !== undefined);
    },
    async figures() {
      const { messages = null, held = null, published = null, connections = null } = broker.metrics();
      return [
        { label: "Ready messages", value: messages },
        { label: "Unacknowledged", value: held },
        { label: "Published", value: published, isTotal: true },
        { label: "Connections to this node", value: connections, link: { panel: "Broker connections" } },
      ];
    },
  };
}

function messageRow({ position, exchange, key, properties, body, returns }: MessageReport): Row {
  const start = Buffer.from(body.subarray(0, bodyBytesShown));
  const text = isUtf8(body) ? start.toString() : `0x${start.toString("hex")}`;
  return {
    id: String(position),
    cells: [
      position,
      exchange || "(default)",
      key,
      { text: returns },
      { bytes: body.length },
      { text, as: "code" },
    ],
    details: `${text}\n\n${inspect(properties)}`,
  };
}

function messagesPanel(broker: Broker): Panel {
  return {
    title: "Broker messages",
    section: "Broker",
    isHidden: true,
    columns: ["position", "exchange", "routing key", "requeued", "size", "body"],
    async rows({ within, after, limit }) {
      const queue = broker.queues().find(({ name, vhost }) => nameOf(name, vhost) === within);
      if (queue === undefined) return { rows: [], empty: "There is no such queue." };
      const from = Math.min(messagesMax, Math.max(0, Number(after) || 0));
      const end = Math.min(messagesMax, from + limit);
      return {
        rows: broker.messages(queue.name, { vhost: queue.vhost, limit: end }).slice(from).map(messageRow),
        next: end < Math.min(messagesMax, queue.messages) ? String(end) : undefined,
        summary:
          queue.messages > messagesMax
            ? `The first ${messagesMax} of ${queue.messages} messages are listed.`
            : undefined,
        empty: "No message is ready.",
      };
    },
  };
}

function exchangesPanel(state: () => State): Panel {
  return {
    title: "Broker exchanges",
    section: "Broker",
    tab: "Exchanges",
    columns: ["exchange", "vhost", "type", "durable", "bindings"],
    search: "Name of an exchange",
    rows: async ({ pageOf }) =>
      pageOf(
        [...state().vhosts.values()].flatMap(({ name: vhost, exchanges }) =>
          [...exchanges.values()].map((exchange) => ({ vhost, exchange })),
        ),
        ({ vhost, exchange }) => `${exchange.name} ${vhost}`,
        ({ vhost, exchange: { name, settings, bindings } }) => ({
          id: idOf({ name, vhost }),
          cells: [
            name || "(default)",
            vhost,
            { text: settings.type, as: "badge" },
            settings.durable ? "yes" : "no",
            `${bindings.size}`,
          ],
          details:
            [...bindings]
              .slice(0, 200)
              .map(({ key, target }) => `${key} → ${target.name}`)
              .join("\n") || undefined,
        }),
      ),
  };
}

function connectionsPanel(state: () => State): Panel {
  return {
    title: "Broker connections",
    section: "Broker",
    tab: "Connections",
    columns: ["client", "user", "vhost", "node", "channels", "consumers", "unacknowledged"],
    search: "Address or user",
    rows: async ({ pageOf }) =>
      pageOf(
        [...state().nodes.values()].flatMap(({ connections }) => [...connections.values()]),
        ({ name, user, node, number }) => `${name} ${user} ${node.id} ${number}`,
        ({ name, user, vhost, node, number, channels }) => {
          const sum = (part: "consumers" | "unacked"): number =>
            [...channels.values()].reduce((count, channel) => count + channel[part].size, 0);
          const numbers = [channels.size, sum("consumers"), sum("unacked")].map((text) => ({ text }));
          return { id: `${node.id} ${number}`, cells: [name, user, vhost.name, node.id, ...numbers] };
        },
      ),
  };
}
