import type { ReadOptions } from "@coterie/log-engine";
import { OptionError } from "@coterie/options";
import { type Caller, denied, fieldsByType } from "@coterie/service-kit/internal/gateway";
import type { Answer, Found, Query } from "../../core/commands.ts";
import {
  askHistory,
  type HistoryAnswers,
  type HistoryQuery,
  isHistoryQuery,
} from "../../core/history/queries.ts";
import { search } from "../../core/history/search.ts";
import { type Inspected, type Inspection, listQueues } from "../../core/inspection.ts";
import { limits } from "../../core/limits.ts";
import type { Message } from "../../core/message.ts";
import type { QueuesNode } from "../../node/queues.ts";
import type { Permissions } from "./permissions.ts";
import { queryFields } from "./request-fields.ts";

export interface ClientQuery {
  readonly query: Query | Inspection | HistoryQuery;
  readonly caller: Caller;
}

/** Reading this many names or messages costs as much as a call. */
const scansPerCall = 100;
/** A search counts as this many calls. */
const searchCost = 10;
/** Unlike a page, the result of `peek` does not end early. */
const peekBytesMax = 16_777_216;
/** A query that costs nothing. Reading it gives the consistency that the caller wants. */
const nothing: Query = { type: "find", id: 0 };

/** Answers the queries of clients, and shows each client only the queues that it may read. */
export class ClientQueries {
  readonly #node: QueuesNode;
  readonly #permissions: Permissions;

  constructor(node: QueuesNode, permissions: Permissions) {
    this.#node = node;
    this.#permissions = permissions;
  }

  /** Throws `OptionError` and `AccessDeniedError`. */
  queryOf(sent: unknown, caller: Caller): ClientQuery {
    const query = fieldsByType<ClientQuery["query"]>("query", sent, queryFields);
    const { queues } = this.#node.machine.state;
    if (query.type === "search") caller.charge(searchCost);
    if (!("queue" in query) || query.queue === undefined) {
      this.#permissions.demandAny(caller, "read");
      if (!("id" in query)) caller.charge(queues.size / scansPerCall);
      return { query, caller };
    }
    const queue = this.#node.catalog.nameHere(query.queue);
    this.#permissions.demand(caller, queue, "read");
    if (query.type === "list-messages" && (query.wanted ? query.key !== undefined : query.key === ""))
      caller.charge(Math.min(queues.get(queue)?.numbers.size ?? 0, limits.skippedMax) / scansPerCall);
    return { query: { ...query, queue }, caller };
  }

  /** Resolves once this node's state is as recent as the caller wants. */
  async prepare(options?: ReadOptions): Promise<void> {
    await this.#node.log.read(nothing, options);
  }

  /** Throws `OptionError` and `AccessDeniedError`. */
  answerOf({ query, caller }: ClientQuery): Answer {
    const { machine } = this.#node;
    const isShown = (queue: string): boolean => this.#permissions.allows(caller, queue, "read");
    if (isHistoryQuery(query)) return this.#historyOf(query, isShown) as unknown as Answer;
    if (query.type === "list-queues") return listQueues(machine.state, query, isShown) as unknown as Answer;
    if (query.type === "peek")
      demandSmall(machine.state.queues.get(query.queue)?.eachWaiting(query.limit) ?? []);
    const answer = machine.query(query);
    if (query.type === "queues") return (answer as readonly string[]).filter(isShown);
    if ("id" in query && answer !== null) {
      const { queue, death } =
        query.type === "find" ? (answer as Found) : (answer as unknown as Inspected).message;
      // The client may learn why its own message has failed. The error does not name the queue.
      if (!isShown(queue) && !(death && isShown(death.queue))) throw denied("queues", "read", "");
    }
    return answer;
  }

  #historyOf(query: HistoryQuery, isShown: (queue: string) => boolean): HistoryAnswers[keyof HistoryAnswers] {
    const { state } = this.#node.machine;
    if (query.type === "search") return search(state, query, isShown);
    const found = askHistory(state, query) as HistoryAnswers[typeof query.type];
    if (found && !isShown(found.queue)) throw denied("queues", "read", "");
    return found;
  }
}

function demandSmall(messages: Iterable<Message>): void {
  let [count, bytes] = [0, 0];
  for (const { body } of messages) {
    bytes += body.length;
    if (++count > 1 && bytes > peekBytesMax)
      throw new OptionError(
        `A client can peek at ${peekBytesMax} bytes, but the first ${count} messages have ${bytes}. Pass a lower limit, or use list.`,
      );
  }
}
