import rhea, { type Delivery, type Message, type Receiver } from "rhea";
import type { Arguments, MethodName } from "../amqp/methods.ts";
import { isShort, type LinkAddress, missingTarget, nameBytesMax, parseAddress } from "./addresses.ts";
import type { Link, LinkConnection } from "./link.ts";
import { fromAmqp1 } from "./translation.ts";

/** A link on which a client publishes. A message is accepted once the log has stored it in all queues that it was routed to. */
export class PublisherLink implements Link {
  readonly link: Receiver;
  readonly #connection: LinkConnection;
  readonly #channel: number;
  /** Undefined if the link has no target address. Each message then has its own address. */
  readonly #address: string | undefined;
  readonly #target: LinkAddress | undefined;
  /** Unconfirmed deliveries by publish number. The value is undefined if the client has already settled the delivery. */
  readonly #waiting: Map<number, Delivery | undefined> = new Map();
  #published = 0;
  /** Whether the next publish to be confirmed was returned as unroutable. */
  #isReturned = false;

  constructor(connection: LinkConnection, channel: number, link: Receiver) {
    this.link = link;
    this.#connection = connection;
    this.#channel = channel;
    this.#address = link.target?.address || undefined;
    link.set_target({ address: this.#address as string });
    connection.call(channel, "confirm.select", { nowait: true });
    this.#target = parseAddress(this.#address, connection.topology.vhost);
    if (this.#target !== undefined) connection.declareIfMissing(channel, this.#target);
    else if (this.#address !== undefined) connection.rejectAddress(this);
  }

  /** `bytes`: the encoded message. */
  take(bytes: Buffer, delivery: Delivery): void {
    const message = rhea.message.decode(bytes) as unknown as Message;
    const address =
      this.#address === undefined ? parseAddress(message.to, this.#connection.topology.vhost) : this.#target;
    if (address === undefined)
      return this.#refuse(delivery, "amqp:not-found", "The message has no valid address in its field `to`.");
    const { properties, body } = fromAmqp1(message, bytes);
    const { messageBytesMax } = this.#connection.settings;
    if (body.length > messageBytesMax)
      return this.#refuse(
        delivery,
        "amqp:link:message-size-exceeded",
        `A message can have at most ${messageBytesMax} bytes.`,
      );
    const [exchange, key] =
      "queue" in address
        ? ["", address.queue]
        : [address.exchange, address.key ?? String(message.subject ?? "")];
    if (!isShort(key))
      return this.#refuse(
        delivery,
        "amqp:invalid-field",
        `A subject that is the routing key can have at most ${nameBytesMax} bytes.`,
      );
    const publish = { exchange, key, mandatory: true, immediate: false };
    this.#waiting.set(++this.#published, delivery.remote_settled ? undefined : delivery);
    if (delivery.remote_settled) delivery.update(true);
    this.#connection.call(this.#channel, "basic.publish", publish, { properties, body });
  }

  #refuse(delivery: Delivery, condition: string, description: string): void {
    this.#connection.sendOutcome(delivery, "rejected", { condition, description });
  }

  onMethod<Name extends MethodName>(name: Name, _args: Arguments<Name>): void {
    if (name === "basic.return") this.#isReturned = true;
    if (name !== "channel.open-ok") return;
    const missing = missingTarget(this.#connection.topology.vhost, this.#target);
    if (missing !== undefined) this.link.close(missing);
  }

  onConfirm(published: number, isAccepted: boolean): void {
    const delivery = this.#waiting.get(published);
    this.#waiting.delete(published);
    const outcome = this.#isReturned ? "released" : isAccepted ? "accepted" : "rejected";
    this.#isReturned = false;
    if (delivery !== undefined) this.#connection.sendOutcome(delivery, outcome);
  }
}
