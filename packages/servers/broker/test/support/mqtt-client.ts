import { createConnection, type Socket } from "node:net";
import { generate, type IConnectPacket, type IPublishPacket, type Packet, parser } from "mqtt-packet";

/** A packet from the broker, or the end of the connection. */
export type Received = Partial<Omit<IPublishPacket, "cmd">> & { readonly cmd: string };

/** A client that sends only the packets that a test asks for. */
export class MqttClient implements Disposable {
  readonly socket: Socket;
  readonly #version: number;
  readonly #received: Received[] = [];
  #wake: () => void = () => {};
  #packetId = 0;
  connack: Received = { cmd: "none" };

  constructor(address: string, protocolVersion = 5) {
    const [host, port] = address.split(":");
    this.#version = protocolVersion;
    const take = (packet: Received): void => {
      this.#received.push(packet);
      this.#wake();
    };
    const packets = parser({ protocolVersion }).on("packet", (packet) => take(packet as Received));
    this.socket = createConnection(Number(port), host!).setNoDelay(true);
    this.socket.on("data", (chunk: Buffer) => packets.parse(chunk));
    this.socket.on("error", () => {}).on("close", () => take({ cmd: "closed" }));
  }

  static async connect(
    address: string,
    clientId: string,
    more: Partial<IConnectPacket> = {},
  ): Promise<MqttClient> {
    const client = new MqttClient(address, more.protocolVersion);
    client.send({ cmd: "connect", clientId, protocolVersion: 5, ...more });
    client.connack = await client.next();
    return client;
  }

  send(packet: Packet): void {
    this.socket.write(generate(packet, { protocolVersion: this.#version }));
  }

  async next(): Promise<Received> {
    while (this.#received.length === 0)
      await new Promise<void>((resolve) => {
        this.#wake = resolve;
      });
    return this.#received.shift()!;
  }

  /** Acknowledges the next message, and returns its topic and text. */
  async message(): Promise<string> {
    const { cmd, topic, payload, messageId } = await this.next();
    if (cmd !== "publish") return cmd;
    if (messageId !== undefined) this.send({ cmd: "puback", messageId, reasonCode: 0 });
    return `${topic} ${payload}`;
  }

  /** Returns the next packet, which is normally the PUBACK. */
  publish(topic: string, payload: string | Buffer, more: Partial<IPublishPacket> = {}): Promise<Received> {
    const flags = { qos: 1, dup: false, retain: false, messageId: ++this.#packetId } as const;
    this.send({ cmd: "publish", topic, payload, ...flags, ...more });
    return this.next();
  }

  subscribe(topic: string, options = {}, properties = {}): Promise<Received> {
    const subscriptions = [{ topic, qos: 1, ...options } as const];
    this.send({ cmd: "subscribe", messageId: ++this.#packetId, subscriptions, properties });
    return this.next();
  }

  async disconnect(more = {}): Promise<void> {
    this.send({ cmd: "disconnect", reasonCode: 0, ...more });
    await this.next();
  }

  [Symbol.dispose](): void {
    this.socket.destroy();
  }
}
