import { StoppedError, TimeoutError, Waiting } from "@coterie/node-kit";
import type { Clock, Wait } from "@coterie/ports";
import { rethrowAfter } from "@coterie/service-kit/internal";
import { type Arguments, type Method, type MethodName, methodBytes } from "../amqp/methods.ts";
import type { Change } from "../core/access/records.ts";
import { type Operation, operationBytes } from "../core/entries.ts";
import type { Content } from "../core/model.ts";
import { stepMax } from "../core/queues/moving.ts";
import type { State } from "../core/state.ts";
import { BrokerRefusedError, type RefusalReason } from "../errors.ts";
import { type Login, type Logins, ownLogin } from "./access/logins.ts";
import type { QueuePlace } from "./broker.ts";

const timeoutMs = 10_000;
const channel = 1;
/** Longer names would be truncated on the wire, and the truncated name could be the name of another queue. */
const nameBytesMax = 255;
/** Space for everything in a request except a message's body. */
const overheadBytes = 1_048_576;

const reasons: Readonly<Record<number, RefusalReason>> = {
  403: "access-refused",
  404: "not-found",
  405: "conflict",
  406: "conflict",
  530: "access-refused",
};

export type Call = {
  readonly [Name in MethodName]: readonly [name: Name, args: Arguments<Name>, content?: Content];
}[MethodName];

export type Reply = Method & { readonly content?: Content | undefined };

/** Without `login`, the request has all rights. */
export type RequestOptions = QueuePlace & Wait & { readonly login?: Login | undefined };

/** The part of the node that the client uses. */
interface ClientNode {
  readonly clock: Clock;
  readonly machine: { readonly state: State };
  readonly logins: Logins;
  readonly settings: { readonly messageBytesMax: number };
  newNumber(): number;
  newSalt(): string;
  submit(operations: readonly Operation[]): void;
}

/** Sends requests from this process. Each is one log entry, in which a client connects, sends its calls and leaves. */
export class InternalClient {
  readonly #node: ClientNode;
  readonly #waiting: Waiting<void>;
  readonly #replies: Map<number, Reply[]> = new Map();
  #isClosed = false;

  constructor(node: ClientNode) {
    this.#node = node;
    this.#waiting = new Waiting(node.clock);
  }

  /** Returns everything that the broker has sent on the channel. */
  async request(calls: readonly Call[], options: RequestOptions): Promise<readonly Reply[]> {
    const { vhost = "/", login = ownLogin, ...wait } = options;
    const node = this.#node;
    this.#checkOpen(wait);
    this.#checkLogin(login, vhost);
    const connection = node.newNumber();
    const client = {
      vhost,
      salt: node.newSalt(),
      name: "this process",
      hearsCancel: false,
      protocol: "direct",
    };
    const steps: readonly Operation[] = [
      { connection, channel: 0, method: node.logins.enter(login, client) },
      { connection, channel, method: methodBytes("channel.open", {}) },
      ...calls.map((call) => ({ connection, channel, ...this.#encoded(call) })),
      { connection, channel: 0, method: methodBytes("client.leave", {}) },
    ];
    const most = node.settings.messageBytesMax + overheadBytes;
    if (steps.reduce((sum, step) => sum + operationBytes(step), 0) > most)
      throw new BrokerRefusedError(`The request is larger than ${most} bytes.`);
    const replies: Reply[] = [];
    this.#replies.set(connection, replies);
    try {
      const left = this.#waiting.wait(connection, wait, wait.timeoutMs ?? timeoutMs, { timedOut });
      node.submit(steps);
      await left;
      return replies;
    } finally {
      this.#replies.delete(connection);
    }
  }

  /** Returns the number of messages affected. */
  async #count(call: Call, place: QueuePlace & Wait): Promise<number> {
    const [reply] = await this.request([call], place);
    return (reply!.args as Arguments<"queue.purge-ok">).messages;
  }

  purge(queue: string, place: QueuePlace & Wait): Promise<number> {
    return this.#count(["queue.purge", { queue, nowait: false }], place);
  }

  async move(queue: string, target: string, place: QueuePlace & Wait): Promise<number> {
    const { clock } = this.#node;
    const deadline = clock.now() + (place.timeoutMs ?? Number.POSITIVE_INFINITY);
    for (let sum = 0; ;) {
      // The caller's timeout is for all steps together.
      const left = place.timeoutMs === undefined ? {} : { timeoutMs: Math.max(0, deadline - clock.now()) };
      const step = this.#count(["queue.move", { queue, target }], { ...place, ...left });
      const moved = await step.catch((error) => rethrowAfter(sum, error));
      sum += moved;
      if (moved < stepMax) return sum;
    }
  }

  #checkOpen({ signal }: Wait): void {
    signal?.throwIfAborted();
    if (this.#isClosed) throw stopped(false);
  }

  #checkLogin(login: Login, vhost: string): void {
    const { logins } = this.#node;
    if (logins.refusal(ownLogin, vhost) !== undefined)
      throw new BrokerRefusedError(`There is no vhost '${vhost}'.`, { reason: "not-found" });
    const refusal = logins.refusal(login, vhost);
    if (refusal !== undefined) throw refused(refusal.code, refusal.message);
  }

  #encoded([name, args, content]: Call): Pick<Operation, "method" | "properties" | "body"> {
    for (const value of Object.values(args))
      if (typeof value === "string" && Buffer.byteLength(value) > nameBytesMax)
        throw new BrokerRefusedError(`There is no queue with a name of more than ${nameBytesMax} bytes.`);
    const most = this.#node.settings.messageBytesMax;
    const size = content?.body.length ?? 0;
    if (size > most)
      throw new BrokerRefusedError(`message size ${size} is larger than configured max size ${most}`);
    return { method: methodBytes(name, args as never), properties: content?.properties, body: content?.body };
  }

  /** Resolves once this node has applied the change. */
  async change(change: Change, wait: Wait): Promise<void> {
    const node = this.#node;
    this.#checkOpen(wait);
    const connection = node.newNumber();
    const request = Buffer.from(JSON.stringify({ change, configured: node.logins.configured }));
    const applied = this.#waiting.wait(connection, wait, wait.timeoutMs ?? timeoutMs, { timedOut });
    node.submit([{ connection, channel: 0, method: methodBytes("admin.change", { request }) }]);
    await applied;
  }

  onMethod(connection: number, reply: Reply): void {
    if (reply.name === "connection.close-ok" || reply.name === "admin.change-ok")
      this.#waiting.answer(connection, undefined);
    else if (reply.name === "channel.close" || reply.name === "connection.close")
      this.#waiting.refuse(connection, refused(reply.args.code, reply.args.text));
    else if (!reply.name.endsWith(".open-ok")) this.#replies.get(connection)?.push(reply);
  }

  /** Rejects submitted requests, because their outcome is unknown. */
  lost(): void {
    this.#waiting.refuseAll(timedOut);
  }

  close(): void {
    this.#isClosed = true;
    this.#waiting.refuseAll(() => stopped(true));
  }
}

function refused(replyCode: number, text: string): Error {
  return new BrokerRefusedError(text, { reason: reasons[replyCode] ?? "invalid", replyCode });
}

function stopped(mayCommit: boolean): Error {
  return new StoppedError("The broker was closed.", { mayCommit });
}

function timedOut(): Error {
  return new TimeoutError("The broker did not answer in time. Check the outcome before you try again.", {
    mayCommit: true,
  });
}
