import type { NodeId } from "@coterie/ports";
import type { Message, Request } from "../gen/mutex.ts";
import { comesBefore, isLater, isSame } from "./request-order.ts";

type Tell = (to: NodeId, kind: NonNullable<Message["kind"]>) => void;

/** The part of a node that handles other nodes' requests. It grants one request at a time, the earliest first. */
export class Arbiter {
  readonly #tell: Tell;
  /** Nodes that may hold a grant from before a restart. Nothing is granted until all of them have replied that they do not. */
  readonly #mayHold: Set<NodeId>;
  #granted: Request | undefined;
  /** Earliest request first. */
  #waiting: readonly Request[] = [];
  #grants = 0;

  constructor(askedBy: readonly NodeId[], tell: Tell) {
    this.#mayHold = new Set(askedBy);
    this.#tell = tell;
  }

  get isRecalling(): boolean {
    return this.#mayHold.size > 0;
  }

  recall(): void {
    for (const node of this.#mayHold) this.#tell(node, { $case: "recall", value: true });
  }

  onRecalled(from: NodeId): void {
    this.#mayHold.delete(from);
    this.#grantNext();
  }

  onAsk(request: Request): void {
    const { node } = request;
    if (isSame(this.#granted, request)) return this.#tell(node, { $case: "grant", value: this.#granted! });
    const known = [this.#granted, ...this.#waiting].find((other) => other?.node === node);
    // This message is late: its node has made another request since then.
    if (known && isLater(known, request)) return;
    // The node has released its grant, but the message was lost.
    if (this.#granted?.node === node) this.#granted = undefined;
    const next = this.#waiting[0];
    this.#wait(request);
    this.#grantNext();
    if (isSame(this.#granted, request)) return;
    this.#answer(request, isSame(known, request));
    // Until now, `next` was first in the queue, so its node has not been told that the request has failed.
    if (next && next.node !== node && this.#waiting[0] === request) this.#fail(next);
  }

  /** If the request precedes the granted request, asks the holder to return its grant. Otherwise, the request fails for now. */
  #answer(request: Request, isRepeated: boolean): void {
    const granted = this.#granted;
    const isNext = this.#waiting[0] === request && granted && comesBefore(request, granted);
    if (!isNext) this.#fail(request);
    // If the request is repeated, the holder may have released its grant, but the message may have been lost.
    if (granted && (isNext || isRepeated)) this.#tell(granted.node, { $case: "inquire", value: granted });
  }

  #fail(request: Request): void {
    this.#tell(request.node, { $case: "failed", value: request });
  }

  onYield(request: Request): void {
    if (this.#granted?.grant !== request.grant) return;
    this.#granted = undefined;
    this.#wait(request);
    this.#grantNext();
  }

  onRelease(request: Request): void {
    this.#waiting = this.#waiting.filter((waiting) => !isSame(waiting, request));
    if (isSame(this.#granted, request)) this.#granted = undefined;
    this.#grantNext();
  }

  /** Queues a request. Each node has at most one request in the queue. */
  #wait(request: Request): void {
    const others = this.#waiting.filter(({ node }) => node !== request.node);
    this.#waiting = [...others, request].sort((a, b) => (comesBefore(a, b) ? -1 : 1));
  }

  #grantNext(): void {
    const [next, ...others] = this.#waiting;
    if (next === undefined || this.#granted || this.isRecalling) return;
    this.#waiting = others;
    this.#granted = { ...next, grant: ++this.#grants };
    this.#tell(next.node, { $case: "grant", value: this.#granted });
  }
}
