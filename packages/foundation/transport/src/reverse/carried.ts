import type { NodeId } from "@coterie/ports";
import type { Connection, RouterReceiver } from "../sockets.ts";
import { newRoutingId } from "../wire/routing-id.ts";

/** A connection that this node has dialed, and the identity that its peer has proven. */
export interface Dialed {
  readonly connection: Connection;
  readonly peer: NodeId;
  readonly key: string | undefined;
}

/** The reversed connections that arrive on this node's DEALERs. Each gets a routing id, as if it had come to the ROUTER. */
export class CarriedConnections {
  readonly #receiver: RouterReceiver;
  readonly #routes = new Map<Connection, string>();
  readonly #carried = new Map<string, Dialed & { readonly header: Buffer }>();

  constructor(receiver: RouterReceiver) {
    this.#receiver = receiver;
  }

  /** Undefined for the routing ids of the ROUTER. */
  get(route: string): Dialed | undefined {
    return this.#carried.get(route);
  }

  receive(dialed: Dialed, header: Buffer, [frame, ...rest]: readonly Buffer[]): void {
    if (frame === undefined) return;
    let route = this.#routes.get(dialed.connection);
    if (route === undefined || !this.#carried.get(route)?.header.equals(header)) {
      this.end(dialed.connection);
      // The ROUTER's routing ids are read as Latin-1, so none has this arrow.
      route = `\u2190${newRoutingId()}`;
      this.#routes.set(dialed.connection, route);
      this.#carried.set(route, { ...dialed, header });
    }
    void this.#receiver(route, frame, rest);
  }

  /** Returns false if no such connection is carried. */
  reply(route: string, frame: Buffer): boolean {
    const carried = this.#carried.get(route);
    carried?.connection.sendFirst([carried.header, frame]);
    return carried !== undefined;
  }

  end(connection: Connection): void {
    this.#carried.delete(this.#routes.get(connection) ?? "");
    this.#routes.delete(connection);
  }
}
