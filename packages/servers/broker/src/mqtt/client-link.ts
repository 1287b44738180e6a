import type { Packet } from "mqtt-packet";
import type { Arguments, MethodName } from "../amqp/methods.ts";
import type { Content } from "../core/model.ts";

/** The part of a connection that its publisher and its subscriber use. */
export interface ClientLink {
  readonly isVersion5: boolean;
  /** Milliseconds since 1970. */
  wall(): number;
  /** Submits a request to the log, on the connection's only channel. */
  call<Name extends MethodName>(name: Name, args: Arguments<Name>, content?: Content): void;
  /** Returns false, and sends nothing, if the packet is larger than the client accepts. */
  write(packet: Packet): boolean;
}
