import type { Connection, Content, Vhost } from "../model.ts";
import { Tree } from "../tree.ts";

/** The message that the broker publishes for a client that has lost its connection. */
export interface Will extends Content {
  readonly key: string;
  readonly retain: boolean;
  readonly delayMs: number;
}

/** The state of a client id. Its subscriptions and messages are ordinary bindings and queues. */
export interface Session {
  readonly vhost: Vhost;
  readonly clientId: string;
  connection: Connection | undefined;
  /** How long the session outlives its connection. */
  expiryMs: number;
  /** The log time at which the last connection ended. */
  leftAt: number;
  will: Will | undefined;
}

export interface RetainedMessage extends Content {
  /** By `State.expiryTime`. Infinity: never. */
  readonly expiresAt: number;
}

/** Estimated overhead of a retained message in memory. */
const overheadBytes = 256;

export function retainedSize(key: string, message: Content | undefined): number {
  return message === undefined
    ? 0
    : key.length + message.properties.length + message.body.length + overheadBytes;
}

/** The log time at which the will of a disconnected session is published, or else the session ends. */
function dueAt({ leftAt, expiryMs, will }: Session): number {
  return leftAt + Math.min(expiryMs, will?.delayMs ?? expiryMs);
}

const compare = (a: string | number, b: string | number): number => (a < b ? -1 : a > b ? 1 : 0);

/** MQTT's sessions and retained messages. Since version 3 of the rules. */
export class MqttState {
  readonly sessions: Map<Vhost, Map<string, Session>> = new Map();
  /** By exact key, in order. */
  readonly retained: Map<Vhost, Tree<string, RetainedMessage>> = new Map();
  retainedBytes = 0;
  readonly #connected: Map<Connection, Session> = new Map();
  readonly #disconnected = new Tree<Session, undefined>(
    undefined,
    (a, b) =>
      compare(dueAt(a), dueAt(b)) || compare(a.vhost.name, b.vhost.name) || compare(a.clientId, b.clientId),
  );

  sessionOf(connection: Connection): Session | undefined {
    return this.#connected.get(connection);
  }

  /** A disconnected session must not change until it is removed again, because it is ordered by its times. */
  add(session: Session): void {
    const { vhost, clientId, connection } = session;
    this.sessions.set(vhost, (this.sessions.get(vhost) ?? new Map()).set(clientId, session));
    if (connection === undefined) this.#disconnected.set(session, undefined);
    else this.#connected.set(connection, session);
  }

  remove(session: Session): void {
    this.sessions.get(session.vhost)!.delete(session.clientId);
    if (session.connection === undefined) this.#disconnected.delete(session);
    else this.#connected.delete(session.connection);
  }

  /** Starts the timers of the connection's session, if it has one. */
  disconnected(connection: Connection, time: number): void {
    const session = this.#connected.get(connection);
    if (session === undefined) return;
    this.remove(session);
    this.add(Object.assign(session, { connection: undefined, leftAt: time }));
  }

  /** The disconnected session that is due first. */
  get next(): Session | undefined {
    return this.#disconnected.minKey();
  }

  get nextDue(): number {
    const { next } = this;
    return next === undefined ? Number.POSITIVE_INFINITY : dueAt(next);
  }

  /** Replaces or deletes the retained message of an exact key. */
  setRetained(vhost: Vhost, key: string, message: RetainedMessage | undefined): void {
    const messages = this.retained.get(vhost) ?? new Tree<string, RetainedMessage>(undefined, compare);
    this.retained.set(vhost, messages);
    this.retainedBytes += retainedSize(key, message) - retainedSize(key, messages.get(key));
    if (message === undefined) messages.delete(key);
    else messages.set(key, message);
  }

  /** Discards everything that belongs to a deleted vhost. */
  forget(vhost: Vhost): void {
    for (const session of [...(this.sessions.get(vhost)?.values() ?? [])]) this.remove(session);
    for (const key of this.retained.get(vhost)?.keysArray() ?? []) this.setRetained(vhost, key, undefined);
    this.sessions.delete(vhost);
    this.retained.delete(vhost);
  }
}
