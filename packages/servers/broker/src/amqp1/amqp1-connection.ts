import type { Socket } from "node:net";
import { isLoopback } from "@coterie/node-kit/web-server";
import type { Cancel } from "@coterie/ports";
import rhea, {
  type Connection,
  type Delivery,
  type EventContext,
  type AmqpError as LinkError,
  type Receiver,
  type Sender,
} from "rhea";
import { AmqpError } from "../amqp/codes.ts";
import { type Arguments, type MethodName, methodBytes } from "../amqp/methods.ts";
import type { Operation } from "../core/entries.ts";
import { type Content, costOf } from "../core/model.ts";
import { nodeName } from "../management/route.ts";
import { clusterName, serverProperties } from "../node/access/handshake.ts";
import { type Login, ownLogin } from "../node/access/logins.ts";
import type { ClientConnection } from "../node/connections/client-connection.ts";
import { Silence } from "../node/connections/silence.ts";
import type { Server } from "../node/server.ts";
import { type LinkAddress, nameBytesMax } from "./addresses.ts";
import { ConsumerLink } from "./consumer-link.ts";
import { isCoordinator, markCoordinators } from "./coordinators.ts";
import { FrameGuard } from "./frame-guard.ts";
import type { Call, Link, LinkConnection, Outcome, Topology } from "./link.ts";
import { separateLinkNames } from "./link-names.ts";
import { Management, managementAddress, managementChannel } from "./management.ts";
import { PublisherLink } from "./publisher-link.ts";
import { abortedFormat, keepEncoded } from "./sections.ts";

const frameMax = 131_072;
const linksMax = 1_000;
/** A publisher's credit: the largest number of messages in flight that the broker has not accepted yet. */
const window = 200;
const handshakeMs = 10_000;
/** The connection reports its sent deliveries to the log whenever they amount to this many bytes. */
const reportBytes = 1_048_576;

const refusal = { condition: "amqp:resource-limit-exceeded", description: "The queue rejected the message." };

/** RabbitMQ's own clients check the product and the version. */
function openProperties({ id, machine }: Server): Record<string, unknown> {
  const texts = [...serverProperties].filter(([, value]) => typeof value === "string");
  return {
    ...Object.fromEntries(texts),
    cluster_name: clusterName(machine.state.access),
    node: nodeName(id),
  };
}

const outcomes: Readonly<Record<Outcome, (delivery: Delivery, error: LinkError) => void>> = {
  accepted: (delivery) => delivery.accept(),
  released: (delivery) => delivery.release(),
  rejected: (delivery, error) => delivery.reject(error),
};

const conditions: Readonly<Record<number, string>> = {
  403: "amqp:unauthorized-access",
  404: "amqp:not-found",
  405: "amqp:resource-locked",
  406: "amqp:precondition-failed",
};

/** An AMQP 1.0 connection, implemented with `rhea`. For the log, each link is an AMQP 0-9-1 channel. */
export class Amqp1Connection implements ClientConnection, LinkConnection {
  readonly number: number;
  readonly #server: Server;
  readonly #socket: Socket;
  readonly #amqp: Connection;
  readonly #guard: FrameGuard;
  readonly #silence: Silence;
  readonly #management: Management = new Management(this);
  readonly #links: Map<number, Link> = new Map();
  readonly #channels: Map<Sender | Receiver, number> = new Map();
  /** Channels of detached links. The log may still send messages to them until it has closed them. */
  readonly #closing: Set<number> = new Set();
  #user: Login | undefined;
  #vhost = "/";
  #phase: "opening" | "running" | "closed" = "opening";
  #cancel: Cancel;
  #cost = 0;
  #names = 0;
  #outcomes: (readonly [Delivery, Outcome, LinkError])[] = [];
  readonly #salt: string;
  readonly #ownNames: string;

  /** `first`: the bytes that were already read from the socket. */
  constructor(server: Server, socket: Socket, number: number, first: Buffer) {
    this.number = number;
    this.#server = server;
    this.#socket = socket;
    this.#silence = new Silence(server, socket);
    this.#salt = server.newSalt();
    this.#ownNames = `link-${this.#salt}-`;
    this.#guard = new FrameGuard(socket, frameMax, () => this.#sent());
    const { clock, settings } = server;
    this.#cancel = clock.wake(clock.now() + handshakeMs, () => this.#phase === "opening" && this.destroy());
    const container = rhea.create_container({ id: "coterie" });
    const mechanisms = container.sasl_server_mechanisms;
    mechanisms.enable_plain((user: string | null, password: string | null) =>
      this.#login(user ?? "", password ?? ""),
    );
    // As in RabbitMQ, anonymous clients are logged in as guest.
    if (this.#login("guest", "guest")) mechanisms.enable_anonymous();
    this.#amqp = container.create_connection({
      max_frame_size: frameMax,
      channel_max: 255,
      offered_capabilities: ["LINK_PAIR_V1_0", "ANONYMOUS-RELAY"],
      properties: openProperties(server),
      ...(settings.heartbeatSeconds > 0 && { idle_time_out: settings.heartbeatSeconds * 1_000 }),
      session_buffer_size: { outgoing: 65_536, incoming: 2_048 },
      receiver_options: {
        autoaccept: false,
        credit_window: window,
        max_message_size: settings.messageBytesMax,
      },
    } as never);
    // rhea's own timer would blame a paused client, and stops for good if a client vanishes in the middle of a frame.
    Object.assign(this.#amqp, { idle() {} });
    this.#listen();
    (this.#amqp as unknown as { accept(socket: FrameGuard): void }).accept(this.#guard);
    socket.on("data", (chunk: Buffer) => this.#onData(chunk));
    socket.on("error", () => socket.destroy());
    socket.on("close", () => this.#onClose());
    this.#onData(first);
  }

  get settings(): Server["settings"] {
    return this.#server.settings;
  }

  get salt(): string {
    return this.#salt;
  }

  get topology(): Topology {
    const { machine, leader, members } = this.#server;
    const vhost = machine.state.vhosts.get(this.#vhost);
    return { vhost, leader: leader && nodeName(leader), replicas: members.voters.map(nodeName) };
  }

  #login(user: string, password: string): boolean {
    const isLocal = isLoopback(this.#socket.remoteAddress ?? "");
    this.#user = this.#server.logins.check({ user, password, isLocal });
    return this.#user !== undefined;
  }

  #onData(chunk: Buffer): void {
    this.#silence.heard();
    this.#guard.input(chunk);
    if (this.#server.isBusy) this.#server.pause(this);
    else if (this.#server.isFull && [...this.#links.values()].some((link) => link instanceof PublisherLink))
      this.#server.block(this);
  }

  #onClose(): void {
    this.#cancel();
    this.#guard.emit("end");
    this.#leave();
    this.#server.closed(this);
  }

  #leave(): void {
    if (this.#phase === "running") this.callAll(0, [["client.leave", {}]]);
    this.#phase = "closed";
  }

  #listen(): void {
    const amqp = this.#amqp;
    const on = (name: string, act: (context: EventContext) => void): void => {
      amqp.on(name, act);
    };
    on("connection_open", () => this.#open());
    on("session_open", ({ session }) => {
      separateLinkNames(session!);
      keepEncoded(session!);
      markCoordinators(session!);
    });
    // rhea emits end events immediately, but other events at the end of the turn. End events are deferred to keep the order.
    const end = (name: string, act: (context: EventContext) => void): void =>
      on(name, (context) => queueMicrotask(() => act(context)));
    end("connection_close", () => {
      this.#leave();
      this.#waitForEnd();
    });
    for (const name of ["error", "protocol_error", "connection_error", "disconnected"])
      on(name, () => this.destroy());
    on("receiver_open", ({ receiver }) => {
      if (isCoordinator(receiver!))
        receiver!.close({
          condition: "amqp:not-implemented",
          description: "Transactions are not supported.",
        });
      else if (receiver!.target?.address === managementAddress) this.#management.attach(receiver!);
      else this.#attach(receiver!, (channel) => new PublisherLink(this, channel, receiver!));
    });
    on("sender_open", ({ sender }) => {
      if (sender!.source?.address === managementAddress) this.#management.attach(sender!);
      else this.#attach(sender!, (channel) => new ConsumerLink(this, channel, sender!));
    });
    on("message", ({ receiver, message, delivery }) => {
      const link = this.#linkOf(receiver!);
      // Aborting a transfer also settles it.
      if (delivery!.format === abortedFormat) Object.assign(delivery!, { remote_settled: true }).update(true);
      else if (link instanceof PublisherLink) link.take(message as unknown as Buffer, delivery!);
      else if (receiver!.target?.address === managementAddress)
        this.#management.take(receiver!, message as unknown as Buffer, delivery!);
    });
    on("sender_flow", ({ sender }) => this.#consumerLink(sender)?.flow());
    on("sender_draining", ({ sender }) => this.#consumerLink(sender)?.drain());
    for (const how of ["accepted", "rejected"] as const)
      on(how, ({ sender, delivery }) => this.#consumerLink(sender)?.onOutcome(delivery!, how));
    // rhea also emits this event for the outcome `modified`, with which a client can declare a message undeliverable to itself.
    on("released", ({ sender, delivery }) => {
      const state = delivery!.remote_state as unknown as { readonly undeliverable_here?: boolean };
      this.#consumerLink(sender)?.onOutcome(delivery!, state.undeliverable_here ? "rejected" : "released");
    });
    on("settled", ({ sender, delivery }) => this.#consumerLink(sender)?.onOutcome(delivery as Delivery));
    for (const name of ["receiver_close", "sender_close", "receiver_error", "sender_error"])
      end(name, ({ receiver, sender }) => this.#detach((receiver ?? sender)!));
    for (const name of ["session_close", "session_error"])
      end(name, ({ session }) => {
        for (const link of [...this.#channels.keys()]) if (link.session === session) this.#detach(link);
      });
  }

  #linkOf(link: Sender | Receiver): Link | undefined {
    return this.#links.get(this.#channels.get(link) ?? 0);
  }

  #consumerLink(link: Sender | undefined): ConsumerLink | undefined {
    const found = link && this.#linkOf(link);
    return found instanceof ConsumerLink ? found : undefined;
  }

  /** Clients select a vhost with the hostname `vhost:NAME`, as in RabbitMQ. */
  #open(): void {
    const hostname = (this.#amqp as unknown as { readonly hostname?: string }).hostname ?? "";
    const vhost = hostname.startsWith("vhost:") ? hostname.slice("vhost:".length) : "/";
    if (this.#user === undefined && !this.#login("guest", "guest")) return this.destroy();
    const { logins } = this.#server;
    if (logins.refusal(ownLogin, vhost) !== undefined)
      return this.#amqp.close({ condition: "amqp:not-found", description: `There is no vhost ${vhost}.` });
    const description = logins.refusal(this.#user!, vhost)?.message;
    if (description !== undefined) return this.#amqp.close({ condition: "amqp:not-allowed", description });
    this.#cancel();
    this.#cancel = this.#silence.watch(2_000 * this.settings.heartbeatSeconds, () => this.#onSilent());
    this.#vhost = vhost;
    this.#phase = "running";
    const name = `${this.#socket.remoteAddress}:${this.#socket.remotePort}`;
    const client = { vhost, salt: this.#salt, name, hearsCancel: true, protocol: "AMQP 1.0" };
    this.#submit([{ connection: this.number, channel: 0, method: logins.enter(this.#user!, client) }]);
  }

  #onSilent(): void {
    this.#silence.readRest();
    const { clock } = this.#server;
    // rhea emits the messages at the end of the turn.
    this.#cancel = clock.wake(clock.now(), () => {
      this.#leave();
      const description = "The client was silent for twice the idle timeout.";
      this.#amqp.close({ condition: "amqp:resource-limit-exceeded", description });
      this.#waitForEnd();
    });
  }

  #attach(link: Sender | Receiver, create: (channel: number) => Link): void {
    if (this.#links.size >= linksMax)
      return link.close({
        condition: "amqp:resource-limit-exceeded",
        description: `A connection can have at most ${linksMax} links.`,
      });
    let channel = 1;
    while (this.#links.has(channel) || this.#closing.has(channel)) channel++;
    this.#channels.set(link, channel);
    this.call(channel, "channel.open", {});
    this.#links.set(channel, create(channel));
  }

  #detach(link: Sender | Receiver): void {
    const channel = this.#channels.get(link);
    if (channel === undefined) return;
    this.call(channel, "channel.close", { code: 200, text: "", classId: 0, methodId: 0 });
    this.#closing.add(channel);
    this.#forget(link);
  }

  #forget(link: Sender | Receiver): void {
    this.#links.delete(this.#channels.get(link) ?? 0);
    this.#channels.delete(link);
  }

  // --- Requests of links ---------------------------------------------------------------------------------------------------

  call<Name extends MethodName>(channel: number, name: Name, args: Arguments<Name>, content?: Content): void {
    this.#submit([{ connection: this.number, channel, method: methodBytes(name, args), ...content }]);
  }

  callAll(channel: number, calls: readonly Call[]): void {
    const connection = this.number;
    this.#submit(
      calls.map(([name, args]) => ({ connection, channel, method: methodBytes(name, args as never) })),
    );
  }

  #submit(operations: readonly Operation[]): void {
    if (operations.length > 0 && this.#phase === "running") this.#server.submit(operations);
  }

  newName(): string {
    return `${this.#ownNames}${++this.#names}`;
  }

  declareIfMissing(channel: number, address: LinkAddress): void {
    if (!("queue" in address && address.autoDeclare)) return;
    const { queue } = address;
    // Queues with names that were generated for this client count as existing, even before the log has created them.
    if (queue.startsWith(this.#ownNames) || this.#server.hasQueue(this.#vhost, queue)) return;
    this.declare(channel, queue, false);
  }

  declare(channel: number, queue: string, isOwn: boolean): void {
    const flags = { passive: false, durable: !isOwn, exclusive: isOwn, autoDelete: isOwn, nowait: true };
    this.call(channel, "queue.declare", { queue, ...flags, arguments: new Map() });
  }

  rejectAddress({ link }: Link): void {
    const description = `Give the name of a queue, /queues/NAME or /exchanges/NAME/KEY. Names and keys can have at most ${nameBytesMax} bytes.`;
    link.close({ condition: "amqp:invalid-field", description });
  }

  // --- From the log --------------------------------------------------------------------------------------------------------

  send<Name extends MethodName>(channel: number, name: Name, args: Arguments<Name>, content?: Content): void {
    try {
      this.#send(channel, name, args, content);
    } catch (error) {
      // The log is applying an entry, so an error of the library would stop the node.
      this.refuse(
        new AmqpError(540, `${name} cannot be translated to AMQP 1.0, so use AMQP 0-9-1: ${error}`),
      );
    }
  }

  #send<Name extends MethodName>(
    channel: number,
    name: Name,
    args: Arguments<Name>,
    content?: Content,
  ): void {
    if (name === "connection.close") return this.#end(args as Arguments<"connection.close">);
    if (channel === managementChannel) return this.#management.onMethod(name, args);
    const link = this.#links.get(channel);
    if (name === "channel.close-ok" || name === "channel.close") this.#closing.delete(channel);
    if (name === "basic.deliver") this.#cost += costOf(content!);
    if (link === undefined) return;
    if (name !== "channel.close") return link.onMethod(name, args, content);
    const { code, text } = args as Arguments<"channel.close">;
    this.#forget(link.link);
    link.link.close({ condition: conditions[code] ?? "amqp:internal-error", description: text });
  }

  #end({ text }: { readonly text: string }): void {
    this.#phase = "closed";
    this.#amqp.close({ condition: "amqp:connection:forced", description: text });
    this.#waitForEnd();
  }

  #waitForEnd(): void {
    if (this.#socket.destroyed) return;
    const { clock } = this.#server;
    this.#cancel();
    this.#cancel = clock.wake(clock.now() + handshakeMs, () => this.destroy());
  }

  onConfirm(channel: number, published: number, isAccepted: boolean): void {
    this.#links.get(channel)?.onConfirm?.(published, isAccepted);
  }

  sendOutcome(delivery: Delivery, outcome: Outcome, error: LinkError = refusal): void {
    this.#outcomes.push([delivery, outcome, error]);
    if (this.#outcomes.length === 1) this.#flushOutcomes();
  }

  /** Sends only one kind of outcome per turn of the event loop, because rhea 3.0 would merge different outcomes into one. */
  #flushOutcomes(): void {
    const { clock } = this.#server;
    clock.wake(clock.now(), () => {
      const [, kind] = this.#outcomes[0]!;
      const others = this.#outcomes.findIndex(([, outcome]) => outcome !== kind);
      const sent = this.#outcomes.splice(0, others < 0 ? this.#outcomes.length : others);
      for (const [delivery, outcome, error] of sent) outcomes[outcome](delivery, error);
      if (this.#outcomes.length > 0) this.#flushOutcomes();
    });
  }

  /** Called after bytes were sent to the client. Reports the sent deliveries to the log. */
  #sent(): void {
    if (this.#cost < reportBytes) return;
    this.callAll(0, [["client.drain", { bytes: this.#cost }]]);
    this.#cost = 0;
  }

  // --- From the server -----------------------------------------------------------------------------------------------------

  refuse({ message: text }: AmqpError): void {
    if (this.#phase === "closed") return;
    this.#leave();
    this.#end({ text });
  }

  destroy(): void {
    this.#socket.destroy();
  }

  pause(): void {
    this.#silence.hold();
    this.#socket.pause();
  }

  resume(): void {
    this.#silence.release();
    this.#socket.resume();
  }

  /** AMQP 1.0 cannot tell clients that publishers are blocked. */
  notifyBlocked(): void {}
}
