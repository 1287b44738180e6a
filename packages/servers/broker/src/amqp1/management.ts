import rhea, { type Delivery, type Message, type Receiver, type Sender, type Typed } from "rhea";
import type { Arguments, MethodName } from "../amqp/methods.ts";
import type { Call, LinkConnection } from "./link.ts";
import { type Request, type Response, requestOf } from "./management-requests.ts";
import { sectionCode, sectionsOf } from "./sections.ts";

export const managementAddress = "/management";
/** No link has this channel number. */
export const managementChannel = 65_535;

const requestBytesMax = 131_072;
const pendingMax = 1_000;
const settled = 1;

interface Pending {
  readonly request: Request;
  readonly link: Sender;
  /** The request's message id, with its type. */
  readonly id: Typed | undefined;
  messages: number;
}

/** Serves RabbitMQ's management node: HTTP requests and responses, on a pair of links with the same name. */
export class Management {
  readonly #connection: LinkConnection;
  /** Each request opens and closes the channel, so the log responds in this order. */
  readonly #pending: Pending[] = [];

  constructor(connection: LinkConnection) {
    this.#connection = connection;
  }

  attach(link: Sender | Receiver): void {
    const terminus = { address: managementAddress };
    link.set_source(terminus);
    link.set_target(terminus);
    const { attach } = (link as unknown as { readonly local: { readonly attach: object } }).local;
    Object.assign(attach, { snd_settle_mode: settled, properties: { paired: true } });
  }

  /** `bytes`: the encoded request. */
  take(from: Receiver, bytes: Buffer, delivery: Delivery): void {
    const { session, name } = from;
    const link = session.connection.find_sender(
      (other: Sender) => other.session === session && other.name === name && other.is_open(),
    );
    if (delivery.remote_settled) delivery.update(true);
    else this.#connection.sendOutcome(delivery, "accepted");
    if (link?.source?.address !== managementAddress) {
      const description = `Attach a receiver with the same name to ${managementAddress} first.`;
      return from.close({ condition: "amqp:precondition-failed", description });
    }
    if (bytes.length > requestBytesMax || this.#pending.length >= pendingMax || !link.sendable()) {
      const description = `Give credit for the response, and send at most ${pendingMax} requests of ${requestBytesMax} bytes at once.`;
      return from.close({ condition: "amqp:resource-limit-exceeded", description });
    }
    const { subject, to, body } = rhea.message.decode(bytes) as unknown as Message;
    const properties = sectionsOf(bytes).find(({ code }) => code === sectionCode.properties);
    const id: Typed | undefined = properties?.content.value[0];
    // The response is encoded while the log applies an entry, where an invalid id must not throw.
    if (id !== undefined) rhea.message.encode({ correlation_id: id } as unknown as Message);
    const request = requestOf(subject, to, body, this.#connection.topology.vhost);
    this.#pending.push({ request, link, id, messages: 0 });
    const close: Call = ["channel.close", { code: 200, text: "", classId: 0, methodId: 0 }];
    const calls = request.call === undefined ? [] : [request.call];
    this.#connection.callAll(managementChannel, [["channel.open", {}], ...calls, close]);
  }

  onMethod(name: MethodName, args: object): void {
    const [pending] = this.#pending;
    if (pending === undefined) return;
    const { topology } = this.#connection;
    if ("messages" in args) pending.messages = args.messages as number;
    if (name === "channel.open-ok") pending.request.before?.(topology);
    if (name === "channel.close-ok") this.#respond(pending.request.respond(topology, pending.messages));
    if (name === "channel.close") this.#respond(failureOf(args as Arguments<"channel.close">));
  }

  #respond([status, body]: Response): void {
    const { link, id } = this.#pending.shift()!;
    if (!link.is_open()) return;
    if (!link.sendable())
      return link.close({
        condition: "amqp:resource-limit-exceeded",
        description: "A response has no credit.",
      });
    const about = { subject: String(status), application_properties: { "http:response": "1.1" } };
    link.send({ ...about, correlation_id: id, body } as unknown as Message);
  }
}

function failureOf({ code, text }: Arguments<"channel.close">): Response {
  if (code === 403 || code === 404) return [code, text];
  return [text.includes("inequivalent") ? 409 : 400, text];
}
