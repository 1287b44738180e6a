import type { Delivery, AmqpError as LinkError, Receiver, Sender } from "rhea";
import type { Arguments, MethodName } from "../amqp/methods.ts";
import type { Content, Vhost } from "../core/model.ts";
import type { LinkAddress } from "./addresses.ts";

/** An AMQP 0-9-1 method with its arguments. Links send their requests to the log in this form. */
export type Call = { [Name in MethodName]: readonly [Name, Arguments<Name>] }[MethodName];

export type Outcome = "accepted" | "released" | "rejected";

export interface Link {
  readonly link: Sender | Receiver;
  onMethod<Name extends MethodName>(name: Name, args: Arguments<Name>, content?: Content): void;
  onConfirm?(published: number, isAccepted: boolean): void;
}

/** This node's copy of the broker's state. While the log sends a method, it is the state at that point of the log. */
export interface Topology {
  readonly vhost: Vhost | undefined;
  readonly leader: string | null;
  readonly replicas: readonly string[];
}

/** The part of a connection that its links use. */
export interface LinkConnection {
  readonly settings: { readonly messageBytesMax: number };
  readonly topology: Topology;
  /** Makes the names that the broker generates for this client unique. */
  readonly salt: string;
  call<Name extends MethodName>(channel: number, name: Name, args: Arguments<Name>, content?: Content): void;
  /** Submits several methods together, so that no other request comes between them. */
  callAll(channel: number, calls: readonly Call[]): void;
  /** Generates a unique queue name for this client. */
  newName(): string;
  declare(channel: number, queue: string, isOwn: boolean): void;
  /** If the address is a plain queue name, declares the queue unless it exists. */
  declareIfMissing(channel: number, address: LinkAddress): void;
  rejectAddress(link: Link): void;
  /** Sends the outcome of a published message. */
  sendOutcome(delivery: Delivery, outcome: Outcome, error?: LinkError): void;
}
