import type { AmqpError } from "../../amqp/codes.ts";
import type { Arguments, MethodName } from "../../amqp/methods.ts";
import type { Content } from "../../core/model.ts";

/** A client connection of this node, for either version of AMQP. */
export interface ClientConnection {
  readonly number: number;
  /** Sends the client a method from the state machine. */
  send<Name extends MethodName>(channel: number, name: Name, args: Arguments<Name>, content?: Content): void;
  /** Called when a published message has been stored in all its queues, or was rejected. */
  onConfirm(channel: number, published: number, isAccepted: boolean): void;
  /** Closes the connection with an error. */
  refuse(refusal: AmqpError): void;
  destroy(): void;
  /** Stops reading from the client. */
  pause(): void;
  resume(): void;
  /** Tells the client whether publishers are blocked. */
  notifyBlocked(isBlocked: boolean): void;
}
