// Lasting faults that lose only some kinds of messages, as a link does that drops large packets. The nodes still seem to answer.
import { type Host, type NodeId, withHost, withTransport } from "@coterie/host";
import type { DhtMessage } from "../../src/gen/dht.ts";

/** Whether a message is lost. */
export type Loses = (from: NodeId, to: NodeId, message: DhtMessage) => boolean;

const hasEntry = ({ kind }: DhtMessage, deleted: boolean): boolean =>
  (kind?.$case === "write" || kind?.$case === "held") &&
  kind.value.entries.some((entry) => entry.deleted === deleted);

const isOf =
  (...cases: readonly NonNullable<DhtMessage["kind"]>["$case"][]) =>
  ({ kind }: DhtMessage): boolean =>
    kind !== undefined && cases.includes(kind.$case);

/** The kinds of messages that one fault loses. A node that gets deletions but no values is most at risk. */
export const messageKinds: readonly (readonly [string, (message: DhtMessage) => boolean])[] = [
  ["all entries", isOf("write", "held")],
  ["all entries", isOf("write", "held")],
  ["values", (message) => hasEntry(message, false)],
  ["values", (message) => hasEntry(message, false)],
  ["values", (message) => hasEntry(message, false)],
  ["tombstones", (message) => hasEntry(message, true)],
  ["requests, except comparisons", isOf("write", "read")],
  ["writes", isOf("write")],
  ["answers to writes", isOf("written")],
  ["answers to reads", isOf("held")],
  ["comparisons", isOf("compare")],
  ["answers to comparisons", isOf("compared")],
];

/** The links on which a fault of the node `victim` lies. `other` is another node. */
export const linkKinds: readonly (readonly [
  string,
  (link: readonly [from: NodeId, to: NodeId], victim: NodeId, other: NodeId) => boolean,
])[] = [
  ["to it", ([, to], victim) => to === victim],
  ["to it", ([, to], victim) => to === victim],
  ["from it", ([from], victim) => from === victim],
  ["to and from it", (link, victim) => link.includes(victim)],
  ["on one of its links", (link, victim, other) => link.includes(victim) && link.includes(other)],
];

/** A host whose channels lose the messages that `loses` selects, without telling the sender. */
export function losing(host: Host, loses: Loses): Host {
  const transport = withTransport(host.transport, {
    open(name, codec, options) {
      const channel = host.transport.open(name, codec, options);
      const send = channel.send.bind(channel);
      channel.send = (to, message, ...rest) =>
        (to !== host.id && loses(host.id, to, message as DhtMessage)) || send(to, message, ...rest);
      return channel;
    },
  });
  return withHost(host, { transport });
}
