import type { ReadOptions } from "@coterie/log-engine";
import { type Caller, denied, fieldsByType } from "@coterie/service-kit/gateway";
import type { Answer, Found, Query } from "../core/commands.ts";
import { type Inspected, type Inspection, listQueues } from "../core/inspection.ts";
import type { QueuesNode } from "../node/queues.ts";
import type { Permissions } from "./permissions.ts";
import { queryFields } from "./request-fields.ts";

export interface ClientQuery {
  readonly query: Query | Inspection;
  readonly caller: Caller;
}

/** Reading this many names or messages costs as much as a call. */
const scansPerCall = 100;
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
    if (!("queue" in query)) {
      this.#permissions.demandAny(caller, "read");
      if (!("id" in query)) caller.charge(queues.size / scansPerCall);
      return { query, caller };
    }
    const queue = this.#node.catalog.nameHere(query.queue);
    this.#permissions.demand(caller, queue, "read");
    if ("key" in query && query.key !== undefined)
      caller.charge((queues.get(queue)?.numbers.size ?? 0) / scansPerCall);
    return { query: { ...query, queue }, caller };
  }

  async read({ query, caller }: ClientQuery, options?: ReadOptions): Promise<Answer> {
    const { log, machine } = this.#node;
    const isShown = (queue: string): boolean => this.#permissions.allows(caller, queue, "read");
    const answer = await log.read(query.type === "list-queues" ? nothing : (query as Query), options);
    if (query.type === "list-queues") return listQueues(machine.state, query, isShown) as unknown as Answer;
    if (query.type === "queues") return (answer as readonly string[]).filter(isShown);
    if ("id" in query && answer !== null) {
      const { queue, death } =
        query.type === "find" ? (answer as Found) : (answer as unknown as Inspected).message;
      // The client may learn why its own message has failed. The error does not name the queue.
      if (!isShown(queue) && !(death && isShown(death.queue))) throw denied("queues", "read", "");
    }
    return answer;
  }
}
