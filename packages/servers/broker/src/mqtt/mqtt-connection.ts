import type { Socket } from "node:net";
import type { Cancel } from "@coterie/ports";
import { generate, type IConnectPacket, type IDisconnectPacket, type Packet } from "mqtt-packet";
import type { AmqpError } from "../amqp/codes.ts";
import { type Arguments, type MethodName, methodBytes, methodId } from "../amqp/methods.ts";
import { type Content, costOf } from "../core/model.ts";
import type { ClientConnection } from "../node/connections/client-connection.ts";
import { Silence } from "../node/connections/silence.ts";
import type { Server } from "../node/server.ts";
import type { ClientLink } from "./client-link.ts";
import { logIn, type SessionRequest, sessionRequest } from "./connect.ts";
import { PacketReader } from "./packet-reader.ts";
import { Publisher, topicAliasMax } from "./publisher.ts";
import { MqttRefusal, reason, returnCodes } from "./reasons.ts";
import { Subscriber } from "./subscriber.ts";

const channel = 1;
/** How long a client may take to connect, and to close its side of a closed connection. */
const handshakeMs = 10_000;
/** The limit for CONNECT. Of the following packets, the broker reads only one chunk before the login. */
const connectBytesMax = 262_144;
/** MQTT can encode packets of up to 256 MiB. This leaves room for the properties of a message from AMQP. */
const packetBytesMax = 267_386_880;
/** The connection reports its sent deliveries to the log whenever they amount to this many bytes. */
const reportBytes = 1_048_576;
/** While a client leaves more than this unread, the broker does not read its requests. Deliveries stop earlier. */
const unsentBytesMax = 16_777_216;

const protocols = { 3: "MQTT 3.1", 4: "MQTT 3.1.1", 5: "MQTT 5.0" } as const;

/** A client whose CONNECT packet is in the log. */
interface Client {
  readonly packet: IConnectPacket;
  readonly vhost: string;
  readonly args: SessionRequest["args"];
  readonly publisher: Publisher;
  readonly subscriber: Subscriber;
}

/** An MQTT connection. For the log, it is an AMQP 0-9-1 connection with one channel. */
export class MqttConnection implements ClientConnection, ClientLink {
  readonly number: number;
  readonly #server: Server;
  readonly #socket: Socket;
  readonly #sessionSecondsMax: number;
  readonly #reader: PacketReader;
  #phase: "new" | "connecting" | "running" | "closed" = "new";
  #version: 3 | 4 | 5 = 4;
  #client: Client | undefined;
  /** Packets that the client has sent without waiting for CONNACK. */
  readonly #early: (Packet | MqttRefusal)[] = [];
  #clientBytesMax: number = packetBytesMax;
  #cancel: Cancel = () => {};
  readonly #silence: Silence;
  #cost = 0;

  constructor(server: Server, socket: Socket, sessionSecondsMax: number) {
    this.number = server.newNumber();
    this.#server = server;
    this.#socket = socket;
    this.#silence = new Silence(server, socket);
    this.#sessionSecondsMax = sessionSecondsMax;
    this.#reader = new PacketReader(connectBytesMax, this.#packetBytesMax);
    this.#after(handshakeMs, () =>
      this.#close(reason.serverUnavailable, "The broker has no majority, or is being upgraded."),
    );
    socket.setNoDelay(true);
    socket.on("data", (chunk: Buffer) => this.#onData(chunk));
    socket.on("drain", () => this.#updateReading());
    socket.on("error", () => socket.destroy());
    // Packets that have arrived with CONNECT still count, so such a connection ends after the log's response.
    socket.on("close", () => (this.#phase === "connecting" && this.#early.length > 0) || this.destroy());
  }

  get isVersion5(): boolean {
    return this.#version === 5;
  }

  get #packetBytesMax(): number {
    return Math.min(this.#server.settings.messageBytesMax, packetBytesMax);
  }

  wall(): number {
    return this.#server.clock.wall();
  }

  #after(ms: number, act: () => void): void {
    const { clock } = this.#server;
    this.#cancel();
    this.#cancel = clock.wake(clock.now() + ms, act);
  }

  // --- From the client -----------------------------------------------------------------------------------------------------

  #onData(chunk: Buffer): void {
    if (this.#phase === "closed") return;
    this.#silence.heard();
    for (const packet of this.#reader.read(chunk)) this.#take(packet);
    if (this.#server.isBusy) this.#server.pause(this);
    this.#updateReading();
  }

  #updateReading(): void {
    const isBacklogged = this.#socket.writableLength > unsentBytesMax;
    const isEarly = this.#phase === "connecting" && (this.#early.length > 0 || this.#reader.isInPacket);
    const mustWait = this.#silence.isHeld || isBacklogged || isEarly;
    if (mustWait && this.#phase !== "closed") this.#socket.pause();
    else this.#socket.resume();
  }

  #take(packet: Packet | MqttRefusal): void {
    try {
      if (this.#phase === "closed") return;
      if (this.#phase === "connecting") this.#early.push(packet);
      else if (packet instanceof MqttRefusal) throw packet;
      else if (this.#phase === "running") this.#serve(this.#client!, packet);
      else if (packet.cmd !== "connect") this.destroy();
      else this.#connect(packet).catch((error) => this.#fail(error));
    } catch (error) {
      this.#fail(error);
    }
  }

  #fail(error: unknown): void {
    this.#close(
      error instanceof MqttRefusal ? error.code : reason.unspecifiedError,
      (error as Error).message,
    );
  }

  async #connect(packet: IConnectPacket): Promise<void> {
    const server = this.#server;
    this.#phase = "connecting";
    this.#version = packet.protocolVersion ?? 4;
    this.#clientBytesMax = Math.min(packet.properties?.maximumPacketSize || packetBytesMax, packetBytesMax);
    const { args, will } = sessionRequest(server, packet, this.#sessionSecondsMax);
    const { login, vhost } = await logIn(server, this.#socket, packet);
    if (this.#phase !== "connecting") return;
    const { clientId, expirySeconds } = args;
    const name = `${this.#socket.remoteAddress}:${this.#socket.remotePort}`;
    const about = { vhost, name, clientId, protocol: protocols[this.#version], hearsCancel: true };
    const properties = { client_id: clientId };
    const method = server.logins.enter(login, { ...about, salt: server.newSalt(), properties });
    server.submit([{ connection: this.number, channel: 0, method }]);
    this.call("channel.open", {});
    const { receiveMaximum } = packet.properties ?? {};
    const subscriber = new Subscriber(this, clientId, expirySeconds === 0, server.random, receiveMaximum);
    const publisher = new Publisher(this, (topic) => subscriber.markOf(topic));
    this.#client = { packet, vhost, args, publisher, subscriber };
    this.call("mqtt.connect", args, will);
  }

  #serve(client: Client, packet: Packet): void {
    switch (packet.cmd) {
      case "publish":
        client.publisher.publish(packet);
        if (this.#server.isFull) this.#server.block(this);
        return;
      case "puback":
        return client.subscriber.acknowledge(packet.messageId ?? 0);
      case "subscribe":
        return client.subscriber.subscribe(packet);
      case "unsubscribe":
        return client.subscriber.unsubscribe(packet);
      case "pingreq":
        return void this.write({ cmd: "pingresp" });
      case "disconnect":
        return this.#disconnect(client, packet);
      default:
        throw new MqttRefusal(
          reason.protocolError,
          `The broker does not expect ${packet.cmd.toUpperCase()}.`,
        );
    }
  }

  #disconnect({ args }: Client, { reasonCode = reason.success, properties }: IDisconnectPacket): void {
    const wanted = properties?.sessionExpiryInterval ?? args.expirySeconds;
    if (args.expirySeconds === 0 && wanted > 0)
      throw new MqttRefusal(reason.protocolError, "Set a Session Expiry Interval in CONNECT first.");
    const expirySeconds = Math.min(wanted, this.#sessionSecondsMax);
    this.call("mqtt.disconnect", { expirySeconds, keepsWill: reasonCode !== reason.success });
    this.#end();
  }

  #onSilent(): void {
    // A blocked client may have left with DISCONNECT, which withdraws its will.
    this.#silence.readRest();
    this.#close(reason.keepAliveTimeout, "The client was silent for longer than its Keep Alive.");
  }

  // --- To the log and the client -------------------------------------------------------------------------------------------

  call<Name extends MethodName>(name: Name, args: Arguments<Name>, content?: Content): void {
    if (this.#phase === "closed") return;
    this.#server.submit([{ connection: this.number, channel, method: methodBytes(name, args), ...content }]);
  }

  write(packet: Packet): boolean {
    if (packet.cmd === "publish" && packet.payload.length > this.#clientBytesMax) return false;
    const bytes = generate(packet, { protocolVersion: this.#version });
    if (bytes.length > this.#clientBytesMax) return false;
    const socket = this.#socket;
    if (!socket.writable) return true;
    // The packets of one log entry share a system call.
    if (socket.writableCorked === 0) {
      socket.cork();
      queueMicrotask(() => socket.uncork());
    }
    socket.write(bytes);
    return true;
  }

  /** Reports deliveries to the log once the socket has sent them, so that the log delivers more. */
  #count(content: Content): void {
    this.#cost += costOf(content);
    if (this.#cost < reportBytes || !this.#socket.writable) return;
    const bytes = this.#cost;
    this.#cost = 0;
    this.#socket.write(Buffer.alloc(0), () => this.call("client.drain", { bytes }));
  }

  /** Tells the client the reason, as far as its version of MQTT can, and closes the connection. */
  #close(reasonCode: number, reasonString: string): void {
    if (this.#phase === "closed") return;
    const isRunning = this.#phase === "running";
    const returnCode = returnCodes[reasonCode];
    const isExpected = this.#phase === "connecting" || reasonCode === reason.unsupportedProtocolVersion;
    const packet = isRunning
      ? ({ cmd: "disconnect" } as const)
      : ({ cmd: "connack", sessionPresent: false } as const);
    if (this.isVersion5) {
      if (!this.write({ ...packet, reasonCode, properties: { reasonString } }))
        this.write({ ...packet, reasonCode });
    } else if (isExpected && returnCode !== undefined)
      this.write({ cmd: "connack", sessionPresent: false, returnCode });
    this.#end();
  }

  #end(): void {
    if (this.#socket.destroyed) return this.destroy();
    this.#after(handshakeMs, () => this.destroy());
    this.#leave();
    this.#socket.end();
    this.#updateReading();
  }

  #leave(): void {
    if (this.#client !== undefined) this.call("client.leave", {});
    this.#phase = "closed";
  }

  // --- From the log --------------------------------------------------------------------------------------------------------

  send<Name extends MethodName>(_: number, name: Name, args: Arguments<Name>, content?: Content): void {
    if (this.#phase === "closed") return;
    const client = this.#client!;
    switch (name) {
      case "basic.deliver":
        client.subscriber.deliver(args as Arguments<"basic.deliver">, content!);
        return this.#count(content!);
      case "basic.return":
        return client.publisher.onReturn();
      case "channel.flow-ok":
        return client.subscriber.onApplied();
      case "mqtt.connect-ok":
        return this.#begin(client, (args as Arguments<"mqtt.connect-ok">).isResumed);
      case "mqtt.taken-over":
        return this.#close(reason.sessionTakenOver, "Another connection uses this client id.");
      case "basic.cancel":
        return this.#close(reason.administrativeAction, "The queue of this session was deleted.");
      case "channel.close":
      case "connection.close":
        return this.#onRefused(client, args as Arguments<"channel.close">);
    }
  }

  #begin({ packet, vhost, args, subscriber }: Client, sessionPresent: boolean): void {
    const { machine } = this.#server;
    const properties = {
      maximumQoS: 1,
      maximumPacketSize: this.#packetBytesMax,
      topicAliasMaximum: topicAliasMax,
      sharedSubscriptionAvailable: false,
      sessionExpiryInterval: args.expirySeconds,
      ...(packet.clientId === "" && { assignedClientIdentifier: args.clientId }),
    };
    const connack = this.isVersion5 ? { reasonCode: 0, properties } : { returnCode: 0 };
    if (!this.write({ cmd: "connack", sessionPresent: sessionPresent && this.#version > 3, ...connack }))
      return this.#close(reason.packetTooLarge, "");
    this.#phase = "running";
    this.#cancel();
    this.#cancel = this.#silence.watch((packet.keepalive ?? 0) * 1_500, () => this.#onSilent());
    subscriber.resume(machine.state.vhost(vhost));
    for (const early of this.#early.splice(0)) this.#take(early);
    if (this.#socket.destroyed) this.destroy();
    else this.#updateReading();
  }

  #onRefused(
    { subscriber }: Client,
    { code, text, classId, methodId: id }: Arguments<"channel.close">,
  ): void {
    const failed = (name: MethodName): boolean => classId * 65_536 + id === methodId(name);
    const forced = this.#phase === "running" ? reason.administrativeAction : reason.serverUnavailable;
    const other = failed("mqtt.retain") ? reason.quotaExceeded : reason.implementationSpecificError;
    const why = code === 403 || code === 530 ? reason.notAuthorized : code === 320 ? forced : other;
    if (failed("queue.declare") || failed("basic.consume") || failed("queue.bind")) subscriber.onRefused(why);
    this.#close(why, text);
  }

  onConfirm(_: number, published: number, isAccepted: boolean): void {
    // Closing the connection makes a client of MQTT 3 send its unacknowledged messages again.
    if (this.#phase === "running" && !this.#client!.publisher.onConfirm(published, isAccepted)) this.#end();
  }

  // --- From the server -----------------------------------------------------------------------------------------------------

  refuse({ message }: AmqpError): void {
    this.#close(this.#phase === "running" ? reason.serverShuttingDown : reason.serverUnavailable, message);
  }

  destroy(): void {
    this.#cancel();
    this.#leave();
    this.#socket.destroy();
    this.#server.closed(this);
  }

  pause(): void {
    this.#silence.hold();
    this.#updateReading();
  }

  resume(): void {
    this.#silence.release();
    this.#updateReading();
  }

  /** MQTT cannot tell clients that publishers are blocked. */
  notifyBlocked(): void {}
}
