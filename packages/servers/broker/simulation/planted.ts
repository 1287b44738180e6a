import type { PlantedBug } from "@coterie/simulation";

const file = (name: string): URL => new URL(`../src/${name}`, import.meta.url);

/** Bugs that brokers are known for. The simulation must find each within this number of worlds. */
export const planted: readonly PlantedBug[] = [
  {
    name: "twice-in-the-log",
    what: "an entry that was proposed again, because its outcome was unknown, is applied twice",
    file: file("core/machine.ts"),
    find: "known.isOver || known.number + 1 !== number",
    replace: "known.isOver",
    withinSeeds: 40,
  },
  {
    name: "lost-with-its-client",
    what: "unacknowledged messages of a lost client are lost with it",
    file: file("core/removing.ts"),
    find: 'for (const unacked of channel.unacked.values()) requeueMessage(state, unacked, "closed");',
    replace: "for (const { queue } of channel.unacked.values()) queue.unacked--;",
    withinSeeds: 5,
  },
  {
    name: "restarted-node-keeps-messages",
    what: "after a restart, messages stay with the clients of the node's previous process",
    file: file("core/machine.ts"),
    find: "if (known !== undefined && !known.isOver) endNode(this.state, known);",
    replace: "",
    withinSeeds: 20,
  },
  {
    name: "unacked-not-in-snapshots",
    what: "a member restored from a snapshot does not know unacknowledged messages",
    file: file("core/snapshots/snapshot-metadata.ts"),
    find: "for (const channel of channelsOf(state)) metadata.push(unackedRecord(channel));",
    replace: "",
    withinSeeds: 20,
  },
  {
    name: "stream-read-twice",
    what: "a consumer of a stream gets the same offset again",
    file: file("core/streams/streams.ts"),
    find: "cursor.position = Math.max(cursor.position, firstPosition(queue));",
    replace: "cursor.position = Math.max(cursor.position - 1, firstPosition(queue));",
    withinSeeds: 5,
  },
];
