import type { State } from "../state.ts";
import type { RetainedMessage, Session, Will } from "./mqtt-state.ts";

interface StoredSession extends Pick<Session, "clientId" | "expiryMs" | "leftAt"> {
  readonly mqtt: "session";
  readonly vhost: string;
  readonly connection: readonly [node: string, number: number] | null;
  readonly will: Will | null;
}

interface StoredRetained extends RetainedMessage {
  readonly mqtt: "retained";
  readonly vhost: string;
  readonly key: string;
}

/** Snapshot records. Since version 3 of the rules. */
export type StoredMqtt = StoredSession | StoredRetained;

/** Records of the sessions and retained messages as of this call, in an order that is the same on all members. */
export function mqttRecords({ mqtt, vhosts }: State): StoredMqtt[] {
  const records: StoredMqtt[] = [];
  for (const [name, vhost] of vhosts) {
    for (const session of mqtt.sessions.get(vhost)?.values() ?? []) {
      const { clientId, expiryMs, leftAt, will = null, connection: current } = session;
      const connection = current === undefined ? null : ([current.node.id, current.number] as const);
      records.push({ mqtt: "session", vhost: name, clientId, expiryMs, leftAt, will, connection });
    }
    for (const [key, message] of mqtt.retained.get(vhost)?.entries() ?? [])
      records.push({ mqtt: "retained", vhost: name, key, ...message });
  }
  return records;
}

export function restoreMqtt(state: State, record: StoredMqtt): void {
  const vhost = state.vhost(record.vhost);
  if (record.mqtt === "retained") {
    const { key, properties, body, expiresAt } = record;
    // Copies, so that one message does not keep a whole chunk of the snapshot in memory.
    const content = { properties: new Uint8Array(properties), body: new Uint8Array(body) };
    return state.mqtt.setRetained(vhost, key, { ...content, expiresAt });
  }
  const { clientId, expiryMs, leftAt, will, connection: at } = record;
  const connection = at === null ? undefined : state.nodes.get(at[0])!.connections.get(at[1])!;
  state.mqtt.add({ vhost, clientId, expiryMs, leftAt, will: will ?? undefined, connection });
}
