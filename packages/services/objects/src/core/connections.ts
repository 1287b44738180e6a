// The hooks of connections. A gateway writes a key for each connection. Only commits of the connection's object change that key
// afterwards, together with the changes of a hook. So each hook takes effect once, and a late `onConnect` finds no key.
import type { AnyDefinition, ClientConnection, MethodContext } from "../definition.ts";

export const connectMethod = "coterie:connect";
export const disconnectMethod = "coterie:disconnect";

/** The value of a connection's key. */
export interface StoredConnection {
  /** The name of the object. */
  readonly name: string;
  /** The client's grant, encoded. */
  readonly caller: string;
  /** Whether `onConnect` has taken effect. */
  readonly isConnected: boolean;
}

/** Keys outside the object that commit together with it. */
export interface OuterKeys {
  read(key: string): Promise<string | null>;
  /** Null deletes the key. */
  write(key: string, value: string | null): void;
}

export const outerKeysKey: unique symbol = Symbol("outer keys");

/** The keys of one type. They are among the keys of presence, so a client's scope for the type includes them. */
export class ConnectionKeys {
  readonly gateways: string;
  readonly #connections: string;

  constructor(prefix: string, type: string) {
    const start = `${prefix}presence/${JSON.stringify([type])}/`;
    this.gateways = `${start}gateways/`;
    this.#connections = `${start}connections/`;
  }

  /** Exists until the gateway's last connection has ended. */
  gateway(gateway: string): string {
    return `${this.gateways}${gateway}`;
  }

  /** Exists as long as the gateway's lease. */
  alive(gateway: string): string {
    return `${this.gateways}${gateway}/alive`;
  }

  /** An id is the gateway's id, a dot and a number. */
  connection(id: string): string {
    return `${this.#connections}${id}`;
  }
}

export const hasConnectionHooks = ({ onConnect, onDisconnect }: AnyDefinition): boolean =>
  onConnect !== undefined || onDisconnect !== undefined;

/** The methods through which the hooks run. Their caller is the client's grant. */
export function connectionMethods(definition: AnyDefinition): AnyDefinition["methods"] {
  if (!hasConnectionHooks(definition)) return {};
  const find = async (object: MethodContext, id: string) => {
    const keys = (object as MethodContext & { [outerKeysKey]: OuterKeys })[outerKeysKey];
    const key = new ConnectionKeys(object.objects.prefix, object.type).connection(id);
    const stored: StoredConnection | null = JSON.parse((await keys.read(key)) ?? "null");
    const connection: ClientConnection = { id, ...object.caller };
    return { stored, connection, write: (value: string | null) => keys.write(key, value) };
  };
  return {
    /** Returns the sequence number before the hook, or null if the connection has already ended. */
    async [connectMethod](object, id: string) {
      const { sequence } = object;
      const { stored, connection, write } = await find(object, id);
      if (stored === null) return null;
      if (stored.isConnected) return sequence;
      await definition.onConnect?.(object, connection);
      write(JSON.stringify({ ...stored, isConnected: true }));
      return sequence;
    },
    async [disconnectMethod](object, id: string, runsHook: boolean) {
      const { stored, connection, write } = await find(object, id);
      if (stored === null) return;
      if (stored.isConnected && runsHook) await definition.onDisconnect?.(object, connection);
      write(null);
    },
  };
}
