import type { Socket } from "node:net";
import { isLoopback } from "@coterie/node-kit/web-server";
import type { Cancel } from "@coterie/ports";
import { AmqpError, MalformedError } from "../amqp/codes.ts";
import {
  type Arguments,
  idOf,
  type Method,
  type MethodName,
  methodBytes,
  methodId,
  readMethod,
} from "../amqp/methods.ts";
import type { Table } from "../amqp/table.ts";
import { Amqp1Connection } from "../amqp1/amqp1-connection.ts";
import type { Content } from "../core/model.ts";
import { credentialsOf, greeting } from "../node/access/handshake.ts";
import type { Login } from "../node/access/logins.ts";
import { plain } from "../node/broker.ts";
import type { ClientConnection } from "../node/connections/client-connection.ts";
import { Silence } from "../node/connections/silence.ts";
import type { Server } from "../node/server.ts";
import { ChannelInput } from "./channel-input.ts";
import { FrameWriter } from "./frame-writer.ts";
import { type Frame, Frames, frameType } from "./frames.ts";
import { isAmqp1, olderProtocolHeader, protocolHeader } from "./protocol-headers.ts";
import { Tally } from "./tally.ts";

const channelMax = 2_047;
const frameMax = 131_072;
/** The smallest frame size that clients may ask for. */
const frameMin = 4_096;

/** How long a client may take to open the connection, or to confirm that it was closed. */
const handshakeMs = 10_000;

const closeOk = methodId("channel.close-ok");
const openChannel = methodId("channel.open");
const closeChannel = methodId("channel.close");
const publish = methodId("basic.publish");

type Phase = "greeting" | "start-ok" | "tune-ok" | "open" | "entering" | "running" | "closing";

/** Serves a new client, unless the server has too many connections. */
export function admit(server: Server, socket: Socket): void {
  if (server.isCrowded) socket.destroy();
  else server.add(new Connection(server, socket, server.newNumber()));
}

/** An AMQP 0-9-1 connection. Requests go into the log, and responses come from the state machine. */
class Connection implements ClientConnection {
  readonly number: number;
  readonly address: string;
  readonly #server: Server;
  readonly #socket: Socket;
  readonly #frames: Frames = new Frames(frameMax);
  readonly #output: FrameWriter;
  readonly #channels: Map<number, ChannelInput> = new Map();
  /** Channels whose `channel.open` this node has answered, and the log has not. */
  readonly #earlyOpens: Tally = new Tally();
  /** Channels whose `channel.close` is not answered yet. */
  readonly #closes: Tally = new Tally();
  #phase: Phase = "greeting";
  #login: Login | undefined;
  #properties: Readonly<Record<string, unknown>> = {};
  /** Whether frames wait until a login is decided. */
  #isDeciding = false;
  #capabilities: Table = new Map();
  readonly #silence: Silence;
  #heartbeatMs = 0;
  #cancel: Cancel;
  /** Whether the client was sent `connection.close`. */
  #isRefused = false;
  /** Whether the time in which the client must close its socket is running. */
  #isEnding = false;

  constructor(server: Server, socket: Socket, number: number) {
    this.#server = server;
    this.#socket = socket;
    this.number = number;
    this.address = `${socket.remoteAddress}:${socket.remotePort}`;
    this.#output = new FrameWriter(socket, (bytes) => this.#report("client.drain", { bytes }));
    this.#silence = new Silence(server, socket);
    this.#cancel = server.clock.wake(server.clock.now() + handshakeMs, () => this.destroy());
    socket.setNoDelay(true);
    socket.on("data", (chunk: Buffer) => this.#onData(chunk));
    socket.on("error", () => socket.destroy());
    socket.on("close", () => this.#onClose());
  }

  #onClose(): void {
    this.#cancel();
    this.#leave();
    this.#server.closed(this);
  }

  /** Tells the log that the connection has ended. Returns false if the log does not know the connection. */
  #leave(): boolean {
    const isIn = this.#phase === "entering" || this.#phase === "running";
    this.#phase = "closing";
    if (isIn) this.#report("client.leave", {});
    return isIn;
  }

  destroy(): void {
    this.#socket.destroy();
  }

  /** Reports an event of the connection to the log. */
  #report<Name extends MethodName>(name: Name, args: Arguments<Name>): void {
    this.#server.submit([{ connection: this.number, channel: 0, method: methodBytes(name, args) }]);
  }

  // --- From the client -----------------------------------------------------------------------------------------------------

  #onData(chunk: Buffer): void {
    this.#silence.heard();
    this.#frames.add(chunk);
    if (this.#phase === "greeting" && !this.#onProtocolHeader()) return;
    this.#readFrames();
    if (this.#server.isBusy) this.#server.pause(this);
  }

  #readFrames(): void {
    try {
      while (!this.#isDeciding) {
        const frame = this.#frames.next();
        if (frame === undefined) return;
        this.#onFrame(frame);
      }
    } catch (error) {
      if (!(error instanceof AmqpError)) throw error;
      this.refuse(error);
    }
  }

  #onProtocolHeader(): boolean {
    const header = this.#frames.protocolHeader();
    if (header === undefined) return false;
    if (isAmqp1(header)) {
      this.#switchToAmqp1(header);
      return false;
    }
    if (!header.equals(protocolHeader) && !header.equals(olderProtocolHeader)) {
      this.#socket.end(protocolHeader);
      return false;
    }
    this.#phase = "start-ok";
    this.#output.method(0, "connection.start", greeting(this.#server.machine.state.access, this.#socket));
    return true;
  }

  /** Hands the socket over to the AMQP 1.0 implementation. */
  #switchToAmqp1(header: Buffer): void {
    this.#cancel();
    for (const event of ["data", "error", "close"]) this.#socket.removeAllListeners(event);
    const received = Buffer.concat([header, this.#frames.rest()]);
    this.#server.add(new Amqp1Connection(this.#server, this.#socket, this.number, received));
  }

  #onFrame(frame: Frame): void {
    if (frame.type === frameType.heartbeat) return;
    if (![frameType.method, frameType.header, frameType.body].includes(frame.type as 1))
      throw new MalformedError(`unknown frame type ${frame.type}`);
    if (this.#phase === "closing") {
      if (frame.channel === 0 && frame.type === frameType.method) this.#whileClosing(frame);
    } else if (frame.channel === 0) this.#onConnection(frame);
    else if (this.#phase === "running") this.#onChannel(frame);
    else throw new AmqpError(503, "a channel was used before the connection was open");
  }

  #onChannel(frame: Frame): void {
    const { type, channel: number, payload } = frame;
    const channel = this.#channels.get(number);
    const method = type === frameType.method ? idOf(payload) : 0;
    if (channel?.isClosing) {
      if (method === closeOk || method === closeChannel) this.#channels.delete(number);
      if (method === closeChannel) this.#output.method(number, "channel.close-ok", {});
      return;
    }
    // If both sides have closed the channel at the same time, the client's answer comes after the channel is gone.
    if (method === closeOk && channel === undefined) return;
    if (method === openChannel) this.#openChannel(number, channel);
    else if (channel === undefined) throw new AmqpError(504, "expected 'channel.open'");
    if (method === publish && this.#server.isFull) this.#server.block(this);
    const incoming = this.#channels.get(number)!;
    try {
      incoming.take(frame);
    } catch (error) {
      if (!(error instanceof AmqpError)) throw error;
      incoming.refuse(error);
      if (error.endsConnection) this.#phase = "closing";
    }
    // The client may reuse the number only after `channel.close-ok`.
    if (method === closeChannel) {
      this.#channels.delete(number);
      this.#closes.add(number);
    }
  }

  #openChannel(number: number, known: ChannelInput | undefined): void {
    // The channel is already open. The state machine will respond with an error.
    if (known !== undefined) return;
    if (number > channelMax)
      throw new AmqpError(530, `channel number ${number} is higher than the maximum, ${channelMax}`);
    this.#channels.set(number, new ChannelInput(this.#server, this.number, number));
    // Opening cannot fail, so the client need not wait for the log. But the answer must not overtake a `channel.close-ok`.
    if (this.#closes.has(number)) return;
    this.#earlyOpens.add(number);
    this.#output.method(number, "channel.open-ok", {});
  }

  #onConnection({ type, payload }: Frame): void {
    if (type !== frameType.method) throw new AmqpError(505, "got content on channel 0");
    const method = readMethod(payload);
    const expected = method.name.slice("connection.".length);
    if (method.name === "connection.close") return this.#close();
    if (method.name === "connection.update-secret" && this.#phase === "running")
      return this.#output.method(0, "connection.update-secret-ok", {});
    if (expected !== this.#phase) throw new AmqpError(503, `unexpected ${method.name}`);
    if (method.name === "connection.start-ok") this.#start(method.args);
    else if (method.name === "connection.tune-ok") this.#tune(method.args);
    else if (method.name === "connection.open") this.#open(method.args);
  }

  #start(args: Arguments<"connection.start-ok">): void {
    const capabilities = args.clientProperties.get("capabilities");
    if (capabilities instanceof Map) this.#capabilities = capabilities;
    this.#properties = plain(args.clientProperties) as Record<string, unknown>;
    const { logins, settings } = this.#server;
    const given = credentialsOf(args);
    const isLocal = isLoopback(this.#socket.remoteAddress ?? "");
    const logIn = (): Login | undefined =>
      args.mechanism === "EXTERNAL"
        ? logins.certified(this.#socket)
        : given && logins.check({ ...given, isLocal });
    this.#decide(
      () => logIn() !== undefined,
      () => {
        this.#login = logIn();
        if (this.#login === undefined) return this.#refuseLogin(args.mechanism);
        this.#phase = "tune-ok";
        this.#output.method(0, "connection.tune", {
          channelMax,
          frameMax,
          heartbeat: settings.heartbeatSeconds,
        });
      },
    );
  }

  #refuseLogin(mechanism: string): void {
    const text = `Login was refused using authentication mechanism ${mechanism}. Check the user and the password. guest can log in only from the same machine.`;
    if (this.#supports("authentication_failure_close")) this.refuse(new AmqpError(403, text));
    else this.destroy();
  }

  /** Before a refusal, the node catches up with the log: the user or the vhost may just have been added on another node. */
  #decide(isAllowed: () => boolean, decide: () => void): void {
    if (isAllowed()) return decide();
    this.#isDeciding = true;
    this.#socket.pause();
    void this.#server.logins.catchUp().then(() => {
      this.#isDeciding = false;
      this.#socket.resume();
      if (this.#phase !== "closing") decide();
      this.#readFrames();
    });
  }

  #supports(capability: string): boolean {
    return this.#capabilities.get(capability) === true;
  }

  #tune({ frameMax: agreed, heartbeat }: Arguments<"connection.tune-ok">): void {
    const refuse = (relation: string, limit: number): never => {
      throw new AmqpError(530, `negotiated frame_max = ${agreed} is ${relation} allowed value (${limit})`);
    };
    if (agreed !== 0 && agreed < frameMin) refuse("lower than the minimum", frameMin);
    if (agreed > frameMax) refuse("higher than the maximum", frameMax);
    this.#output.frameMax = agreed === 0 ? frameMax : agreed;
    // Some clients do not count a frame's overhead towards the agreed size, so the payload alone may have this size.
    this.#frames.payloadMax = this.#output.frameMax;
    this.#heartbeatMs = heartbeat * 1_000;
    this.#phase = "open";
  }

  #open({ vhost }: Arguments<"connection.open">): void {
    const { logins } = this.#server;
    const login = this.#login!;
    this.#decide(
      () => logins.refusal(login, vhost) === undefined,
      () => {
        const refusal = logins.refusal(login, vhost);
        if (refusal !== undefined) return this.refuse(refusal, methodId("connection.open"));
        this.#phase = "entering";
        const method = logins.enter(login, {
          vhost,
          salt: this.#server.newSalt(),
          name: this.address,
          hearsCancel: this.#supports("consumer_cancel_notify"),
          protocol: "AMQP 0-9-1",
          properties: this.#properties,
        });
        this.#server.submit([{ connection: this.number, channel: 0, method }]);
      },
    );
  }

  #close(): void {
    // The client's exclusive queues must be deleted before it gets `connection.close-ok`.
    if (!this.#leave()) this.#end();
  }

  #whileClosing({ payload }: Frame): void {
    const { name }: Method = readMethod(payload);
    if (name === "connection.close-ok") this.#socket.end();
    else if (name === "connection.close") this.#end();
  }

  #end(): void {
    this.#output.method(0, "connection.close-ok", {});
    this.#output.flush();
    this.#socket.end();
    this.#waitForEnd();
  }

  /** Closes the connection with an error. `failed` is the id of the method that has caused it. */
  refuse({ code, message: text }: AmqpError, failed = 0): void {
    // The log may never confirm an end that is under way, because a new incarnation drops the waiting requests.
    if (this.#phase === "closing") return this.#waitForEnd();
    if (this.#phase === "greeting") return this.destroy();
    this.#leave();
    this.#isRefused = true;
    this.#output.method(0, "connection.close", {
      code,
      text,
      classId: failed >>> 16,
      methodId: failed % 65_536,
    });
    this.#waitForEnd();
  }

  #waitForEnd(): void {
    if (this.#isEnding || this.#socket.destroyed) return;
    this.#isEnding = true;
    const { clock } = this.#server;
    this.#cancel();
    this.#cancel = clock.wake(clock.now() + handshakeMs, () => this.destroy());
  }

  // --- From the log --------------------------------------------------------------------------------------------------------

  send<Name extends MethodName>(channel: number, name: Name, args: Arguments<Name>, content?: Content): void {
    if (name === "basic.deliver" || name === "basic.get-ok" || name === "channel.open-ok") {
      const incoming = this.#channels.get(channel);
      // A new channel begins again, because its predecessor's deliveries may have arrived after the client's `channel.open`.
      if (incoming !== undefined) incoming.lastTag = (args as { readonly tag?: number }).tag ?? 0;
    }
    if (name === "channel.open-ok" && this.#earlyOpens.take(channel)) return;
    if (name === "channel.close-ok") this.#closes.take(channel);
    if (name === "connection.open-ok" && this.#phase === "entering") this.#enter();
    if (name === "connection.close-ok") {
      if (!this.#isRefused) this.#end();
      return;
    }
    if (name === "connection.close") {
      this.#isRefused = true;
      this.#phase = "closing";
      this.#waitForEnd();
    }
    if (name === "channel.close") {
      const incoming = this.#channels.get(channel);
      // The client has closed the channel at the same time. It gets `channel.close-ok` instead of the error.
      if (incoming === undefined) return this.send(channel, "channel.close-ok", {});
      incoming.isClosing = true;
    }
    this.#output.method(channel, name, args, content);
  }

  onConfirm(channel: number, published: number, isAccepted: boolean): void {
    if (isAccepted) this.#output.confirm(channel, published);
    else this.#output.method(channel, "basic.nack", { tag: published, multiple: false, requeue: false });
  }

  #enter(): void {
    this.#phase = "running";
    this.#cancel();
    if (this.#heartbeatMs > 0) this.#scheduleHeartbeat();
    else this.#silence.relyOnTcp();
  }

  /** Sends two heartbeats per interval, and closes the connection after three silent intervals. */
  #scheduleHeartbeat(): void {
    const { clock } = this.#server;
    const at = clock.now() + this.#heartbeatMs / 2;
    this.#cancel = clock.wake(at, () => {
      // Data may be unread after the process was suspended, so the silence is counted from now on.
      if (clock.now() - at > this.#heartbeatMs / 2) this.#silence.heard();
      if (this.#silence.measure() > 3 * this.#heartbeatMs) return this.#onSilent();
      this.#output.heartbeat();
      this.#scheduleHeartbeat();
    });
  }

  /** Some clients send no heartbeats after `connection.close`. */
  #onSilent(): void {
    this.#silence.readRest();
    if (this.#phase === "closing") this.#waitForEnd();
    else this.destroy();
  }

  // --- While publishers are blocked ----------------------------------------------------------------------------------------

  pause(): void {
    this.#silence.hold();
    this.#socket.pause();
  }

  resume(): void {
    this.#silence.release();
    this.#socket.resume();
  }

  notifyBlocked(isBlocked: boolean): void {
    if (!this.#supports("connection.blocked")) return;
    if (isBlocked) this.#output.method(0, "connection.blocked", { reason: "low on memory" });
    else this.#output.method(0, "connection.unblocked", {});
  }
}
