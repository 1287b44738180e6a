import type { ProposeOptions, ReadOptions } from "@coterie/log-engine";
import { OptionError } from "@coterie/options";
import { ChangeWaiter } from "@coterie/service-kit/internal";
import {
  type Call,
  type Caller,
  catchUp,
  fieldsOf,
  type Gateway,
  logMethods,
  logReply,
  type Methods,
  whole,
} from "@coterie/service-kit/internal/gateway";
import type { Command, Result } from "../../core/commands.ts";
import type { Queues } from "../../node/base-queues.ts";
import { hasSessions } from "../../node/puts/producer.ts";
import type { Lack } from "../../node/puts/wait-for-room.ts";
import type { QueuesNode } from "../../node/queues.ts";
import { chooseQueueOptions, type QueueOptions } from "../../options.ts";
import { rowOf } from "../delivery-rows.ts";
import type { Cursor, LookedUp, TimedAnswer } from "../protocol.ts";
import { ClientCommands } from "./client-commands.ts";
import { ClientQueries, type ClientQuery } from "./client-queries.ts";
import { Feeds, sentSettings } from "./feeds.ts";
import { awaitedIn, OutcomeFeed } from "./outcome-feed.ts";
import { coversSubjects, Permissions, type QueuesGuard } from "./permissions.ts";
import { proposeFor, withPutHints } from "./proposing.ts";
import { cursorFields, followFields, lackFields, lookUpFields, newsFields } from "./request-fields.ts";

/** Following this many messages costs as much as a call. */
const idsPerCall = 4;

export interface QueuesMethodsOptions {
  /** Decides on queues with reserved names. Default: the token's scopes decide on all queues. */
  readonly guard?: QueuesGuard | undefined;
}

/** The methods of the gateway's service `queues`. `queues` must be a member's result of `createQueues`. Throws `OptionError`. */
export function queuesMethods(
  gateway: Gateway,
  queues: Queues,
  { guard }: QueuesMethodsOptions = {},
): Methods {
  const node = queues as QueuesNode;
  const log = "observe" in node ? node.parts.log : undefined;
  if (!(log && hasSessions(log)))
    throw new OptionError(
      "Only a member of the group can serve clients: pass queues that were created without votes: false.",
    );
  const { clock } = gateway.host;
  const permissions = new Permissions(guard);
  const commands = new ClientCommands(node, permissions, clock);
  const queries = new ClientQueries(node, permissions);
  const feeds = new Feeds(node);
  const outcomeFeeds = new WeakMap<Caller, OutcomeFeed>();
  const feedOf = (caller: Caller): OutcomeFeed => {
    if (!outcomeFeeds.has(caller))
      outcomeFeeds.set(caller, new OutcomeFeed(node.watchers, permissions, caller, clock));
    return outcomeFeeds.get(caller)!;
  };
  const changes = new ChangeWaiter(clock);
  let unserved: ReadonlyMap<string, number> = new Map();
  const ends = [
    node.observe(feeds),
    node.onChange(() => changes.onChange()),
    node.onUnserved((ready) => {
      unserved = ready;
    }),
  ];
  gateway.closed.addEventListener("abort", () => {
    for (const end of ends) end();
  });
  const served = {
    propose: (command: Command, options: ProposeOptions = {}): Promise<Result> =>
      proposeFor(node, command, options),
    async read(query: ClientQuery, options?: ReadOptions): Promise<() => TimedAnswer | Promise<unknown>> {
      await queries.prepare(options);
      return () => {
        // A repair may have begun in the meantime, and have gone back to an older state.
        if (log.status().isRepairing) return served.read(query, options);
        return { answer: queries.answerOf(query), logTime: node.parts.inspector.logTime, wall: clock.wall() };
      };
    },
    barrier: log.barrier.bind(log),
    openSession: log.openSession.bind(log),
    status: log.status.bind(log),
  };
  return {
    ...logMethods(gateway, served, {
      demandWriter: (caller) => permissions.demandAny(caller, "add"),
      command: (sent, call) => commands.commandOf(sent, call),
      query: (sent, { caller }) => queries.queryOf(sent, caller),
      result(result, { caller }, sent) {
        for (const id of awaitedIn(sent as Command, result as Result)) feedOf(caller).follow(id);
        return withPutHints(node, sent as Command, result as Result);
      },
      isRenewal: ({ type }) => type === "renew",
    }),
    lookUp: { run: async (sent, call) => logReply(log, await lookUp(node, permissions, sent, call)) },
    deliveries: {
      isPoll: true,
      async run(sent, call) {
        permissions.demandAny(call.caller, "write");
        const cursor = fieldsOf<Cursor>("The call", sent, cursorFields);
        const news = await feeds.poll(cursor, call);
        return logReply(log, news && { ...news, delivered: news.delivered.map(rowOf) });
      },
    },
    outcomes: {
      isPoll: true,
      async run(_, call) {
        permissions.demandAny(call.caller, "read");
        return logReply(log, await feedOf(call.caller).poll(call));
      },
    },
    follow: {
      async run(sent, call) {
        const { ids, seen } = fieldsOf<{ ids: number[]; seen: number }>("The call", sent, followFields);
        const { caller } = call;
        permissions.demandAny(caller, "read");
        caller.charge(ids.length / idsPerCall);
        await catchUp(log, seen, call);
        for (const id of ids) feedOf(caller).follow(id);
        return logReply(log, null);
      },
    },
    room: {
      isPoll: true,
      async run(sent, call) {
        const { seen, ...lack } = fieldsOf<Lack & { readonly seen: number }>("The call", sent, lackFields);
        const queue = node.catalog.nameHere(lack.queue);
        await catchUp(log, seen, call);
        // A publisher may have to wait for the queue of any subscriber.
        if (
          lack.lacks === "group" ||
          (coversSubjects(call.caller) && node.view.settingsOf(queue)?.subjects?.length)
        )
          permissions.demandAny(call.caller, "add");
        else permissions.demand(call.caller, queue, "put");
        await node.view.room.wait({ ...lack, queue }, { signal: call.signal, timeoutMs: call.timeoutMs });
        return logReply(log, null);
      },
    },
    changes: {
      isPoll: true,
      async run(sent, { caller, signal }) {
        const after = whole("after", sent as number);
        permissions.demandAny(caller, "read");
        while (log.status().appliedIndex <= after && !signal.aborted) await changes.next([signal]);
        return logReply(log, log.status().appliedIndex);
      },
    },
    news: {
      isPoll: true,
      async run(sent, call) {
        const { id, length, seen } = fieldsOf<Record<"id" | "length" | "seen", number>>(
          "The call",
          sent,
          newsFields,
        );
        await catchUp(log, seen, call);
        // Throws unless the client may read the message.
        queries.answerOf(queries.queryOf({ type: "events", id, from: Number.MAX_SAFE_INTEGER }, call.caller));
        await node.watchers.wait(id, length, { signal: call.signal, timeoutMs: call.timeoutMs });
        return logReply(log, null);
      },
    },
    unserved: {
      run: (_, { caller }) =>
        logReply(log, new Map([...unserved].filter(([queue]) => permissions.allows(caller, queue, "read")))),
    },
  };
}

/** Whether the queue needs no command to have these options. */
async function lookUp(
  node: QueuesNode,
  permissions: Permissions,
  sent: unknown,
  call: Call,
): Promise<LookedUp> {
  type Asked = { readonly queue: string; readonly settings: QueueOptions; readonly seen: number };
  const asked = fieldsOf<Asked>("The call", sent, lookUpFields);
  const queue = node.catalog.nameHere(asked.queue);
  const { caller } = call;
  // A guard may let a client put into a queue that it must not read.
  if (!permissions.allows(caller, queue, "put")) permissions.demand(caller, queue, "read");
  const { settings } = chooseQueueOptions(queue, asked.settings);
  await catchUp(node.log, asked.seen, call);
  // This node may not have applied the creation of the queue, and the client may have no right to repeat it.
  if (!node.catalog.has(queue, settings) && !permissions.allows(caller, queue, "open"))
    await node.log.barrier({ timeoutMs: call.timeoutMs });
  const current = node.view.settingsOf(queue);
  return {
    isOpen: node.catalog.has(queue, settings),
    settings: current && sentSettings(current),
    ...(!permissions.allows(caller, queue, "consume") && { mayConsume: false }),
  };
}
