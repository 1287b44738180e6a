import { bytesCodec, type Host } from "@coterie/node-kit";
import { createRpc, type Method, type Rpc } from "@coterie/node-kit/rpc";
import { type Chosen, OptionError } from "@coterie/options";
import type { NodeId } from "@coterie/ports";
import { values } from "@coterie/state-machine";
import type { Passed } from "../../core/commands.ts";
import { limits } from "../../core/limits.ts";
import type { QueueSettings } from "../../core/settings/settings.ts";
import { valuesOf } from "../../errors.ts";
import {
  checkName,
  chooseQueueOptions,
  type OtherCluster,
  type QueuesLog,
  type QueuesOptions,
} from "../../options.ts";
import { clusterOf, nameIn } from "./cluster-names.ts";

/** Messages that one cluster forwards to another. */
export interface ForwardedMessages {
  /** The queue's name, including its cluster: `mails@berlin`. */
  readonly queue: string;
  /** The name by which the receiver recognises the messages of this queue. */
  readonly origin: string;
  readonly messages: readonly Passed[];
}

const pass: Method<Uint8Array, Uint8Array> = { name: "Pass", request: bytesCodec, response: bytesCodec };
const forwardedCodec = values<ForwardedMessages>();
const numberCodec = values<number>();
const patienceMs = 5_000;
const patienceMsMax = 60_000;

/** Forwards messages to queues of other clusters, and receives messages from other clusters for queues here. */
export class Clusters implements Disposable {
  readonly #host: Host;
  readonly #log: QueuesLog;
  readonly #own: string | null;
  readonly #clusters: Readonly<Record<string, OtherCluster | string>>;
  /** Throws if the queue must take no messages now. */
  readonly #demandRoom: (queue: string) => void;
  readonly #calls: Map<Host, Map<string, Rpc>> = new Map();
  /** For each cluster, the index of the node to call next. */
  readonly #chosen: Map<OtherCluster, number> = new Map();

  constructor(
    host: Host,
    log: QueuesLog,
    { group, cluster, clusters }: Chosen<QueuesOptions>,
    demandRoom: (queue: string) => void,
  ) {
    this.#demandRoom = demandRoom;
    this.#host = host;
    this.#log = log;
    this.#own = cluster;
    this.#clusters = clusters;
    if (cluster === null) return;
    this.#callsOn(host, group).serve(pass, async (bytes, { deadline }) => {
      const timeoutMs = Math.min(patienceMsMax, Math.max(0, deadline - host.clock.now()));
      return numberCodec.encode(await this.#receive(forwardedCodec.decode(bytes), { timeoutMs }));
    });
  }

  nameHere(queue: string): string {
    return nameIn(this.#own, queue);
  }

  isKnown(cluster: string): boolean {
    return Object.hasOwn(this.#clusters, cluster);
  }

  isElsewhere(queue: string): boolean {
    const cluster = clusterOf(queue);
    return cluster !== undefined && cluster !== this.#own && this.isKnown(cluster);
  }

  /** Settings of a new queue in addition to its options. The other cluster recognises the queue's messages by `forwards`. */
  forwardingOf(queue: string): Pick<QueueSettings, "forwards"> {
    if (!this.isElsewhere(queue)) return {};
    const { random } = this.#host;
    return { forwards: [1, 2, 3].map(() => random.uint32().toString(36)).join(" ") };
  }

  /** Adds messages to a queue, and skips duplicates. Resolves with the highest number that the group has received. */
  async #receive(forwarded: ForwardedMessages, wait: { readonly timeoutMs: number }): Promise<number> {
    check(forwarded);
    const { origin, messages } = forwarded;
    const queue = this.nameHere(forwarded.queue);
    if (queue === forwarded.queue && !this.isElsewhere(queue))
      throw new OptionError(
        `${this.#own} does not know the cluster ${clusterOf(queue)}: add it to the option clusters there.`,
      );
    this.#demandRoom(queue);
    const defaults = { ...chooseQueueOptions(queue, {}).defaults, ...this.forwardingOf(queue) };
    const at = Math.round(this.#host.clock.wall());
    const result = await this.#log.propose({ type: "receive", queue, defaults, origin, messages, at }, wait);
    return valuesOf(result, queue)[0]!;
  }

  #callsOn(host: Host, group: string): Rpc {
    const known = this.#calls.get(host) ?? new Map<string, Rpc>();
    this.#calls.set(host, known);
    const calls = known.get(group) ?? createRpc(host, { channel: `pass:${group}` });
    known.set(group, calls);
    return calls;
  }

  /** Sends messages to the next cluster on the route. Resolves with the highest number that its majority has on disk. */
  async forward(cluster: string, forwarded: ForwardedMessages): Promise<number> {
    const next = this.#next(cluster);
    const { nodes, group = "queues", host = this.#host } = next;
    const at = this.#chosen.get(next) ?? 0;
    const node: NodeId = nodes[at % nodes.length]!;
    try {
      const calls = this.#callsOn(host, group);
      const request = forwardedCodec.encode(forwarded);
      return numberCodec.decode(await calls.call(node, pass, request, { silenceMs: patienceMs }));
    } catch (error) {
      this.#chosen.set(next, at + 1);
      throw error;
    }
  }

  /** The next cluster on the route to `cluster`. Messages to some clusters are forwarded by other clusters. */
  #next(cluster: string): OtherCluster {
    const seen = new Set<string>();
    for (let name = cluster; !seen.has(name);) {
      seen.add(name);
      const next = this.#clusters[name]!;
      if (typeof next !== "string") return next;
      name = next;
    }
    throw new Error(`The route to ${cluster} is a loop: ${[...seen].join(", ")}.`);
  }

  [Symbol.dispose](): void {
    for (const groups of this.#calls.values()) for (const calls of groups.values()) calls[Symbol.dispose]();
  }
}

/** Validates forwarded messages, because all members will apply them. Throws `OptionError`. */
function check({ queue, origin, messages }: ForwardedMessages): void {
  checkName(queue);
  checkName(origin);
  const areMessages =
    Array.isArray(messages) &&
    messages.length <= limits.stepMax &&
    messages.every(
      ({ number, hops, put }) =>
        [number, hops].every(Number.isSafeInteger) && (put?.body as unknown) instanceof Uint8Array,
    );
  if (!areMessages)
    throw new OptionError("The other cluster sent no valid messages: run the same release in both clusters.");
}
