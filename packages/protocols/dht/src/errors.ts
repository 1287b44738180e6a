import { TimeoutError } from "@coterie/node-kit";
import { shareClass } from "@coterie/options";
import type { NodeId } from "@coterie/ports";

// The errors that only this package has. Common errors, such as `OptionError` and `StoppedError`, are in @coterie/host.

/**
 * Too few replicas responded in time. A write may have been stored on some of them, and a failed read does not mean that the
 * key is absent. It extends `TimeoutError` and has that `name`, so check its `code` or its class.
 * - May have happened: check `mayCommit`
 * - What to do: Check that the nodes listed in `asked` are running and connected, then retry. If holders are lost permanently, call `acceptLoss()` on one node.
 */
export class TooFewHoldersError extends TimeoutError {
  override readonly code = "DHT_TOO_FEW_HOLDERS";
  /** The nodes that were asked. */
  readonly asked: readonly NodeId[];
  /** The nodes that replied and have all values in the key's range. Only their replies count. */
  readonly answered: readonly NodeId[];

  constructor(
    about: {
      readonly asked: readonly NodeId[];
      readonly answered: readonly NodeId[];
      readonly needed: number;
      /** This node's seeds, if it has any. */
      readonly seeds?: readonly string[] | undefined;
      /** Whether all seeds lead to this node itself, and it has asked no other node. */
      readonly foundOnlyItself?: boolean | undefined;
      /** Former members that may hold values, if the table waits for such nodes. */
      readonly absent?: readonly NodeId[] | undefined;
      /** Whether a write was not sent, because the links to the replicas are overloaded. */
      readonly isOverloaded?: boolean;
      /** Whether the replicas disagree on whether the value has expired. */
      readonly isDisputed?: boolean;
    },
    timeoutMs: number,
    mayCommit: boolean,
  ) {
    const { asked, answered, needed, seeds = [], absent } = about;
    const time = `within ${Math.round(timeoutMs)} ms`;
    const what =
      asked.length === 0 && seeds.length > 0
        ? `No other node was found ${time} through the seeds ${seeds.join(", ")}. Check that one of them is up.`
        : `${answered.length} holders answered ${time}, but ${needed} are needed (asked: ${asked.join(", ") || "none"}). Check that the members are up and connected.`;
    const itself =
      about.foundOnlyItself &&
      seeds.length > 0 &&
      `No other node was found ${time}, because the seeds ${seeds.join(", ")} lead only to this node itself. Add another node's address to seeds, or start a node that has this one as its seed. To begin a new table with one node, pass seeds: [] and use a new folder.`;
    const overload = `The links to the key's holders are too busy to carry this write ${time}, so it was not sent. Write less at a time, or raise timeoutMs.`;
    const names = absent?.length ? ` Former members may have the key: ${absent.join(", ")}.` : "";
    const loss = absent
      ? `${names} If holders are lost permanently, call acceptLoss() on one node to continue without their values.`
      : "";
    const dispute =
      about.isDisputed &&
      answered.length >= needed &&
      `The holders ${answered.join(", ")} disagree on whether the value has expired. Check their clocks and start the other holders, or write or delete the key.`;
    super(about.isOverloaded ? overload : dispute || (itself || what) + loss, { mayCommit });
    this.asked = asked;
    this.answered = answered;
  }

  static override readonly shared?: unknown = /* @__PURE__ */ shareClass(
    TooFewHoldersError,
    "dht.TooFewHoldersError",
  );
}

/**
 * This node has an old value that the other nodes lack, and they no longer have the tombstones of that time. Either the key was
 * deleted while this node was away, or they have never had the value. The table has stopped on this node, and keeps its folder.
 * - May have happened: yes
 * - What to do: Start the table with `whenAwayTooLong: "discard"`, which drops such values. If this node may have the only copies
 *   of acknowledged writes, copy its folder first, or give a Kademlia table `"keep"`.
 */
export class AwayTooLongError extends Error {
  readonly code = "DHT_AWAY_TOO_LONG";
  override readonly name = "AwayTooLongError";
  /** A write that was waiting may have been stored. */
  readonly mayCommit = true;

  constructor(table: string, key: string) {
    super(
      `The table "${table}" has stopped on this node, which was away for longer than tombstones are kept, has an old backup, or has belonged to a second table. The other nodes lack its value of ${JSON.stringify(key)}, and may have deleted it. To drop such values and go on, start the table with whenAwayTooLong: "discard". If this node may have the only copies of acknowledged writes, copy its folder first, or give a Kademlia table "keep".`,
    );
  }

  static readonly shared?: unknown = /* @__PURE__ */ shareClass(AwayTooLongError, "dht.AwayTooLongError");
}

/**
 * The nodes responsible for the key are out of space, or cannot merge its versions. One replica may still have stored the value.
 * - May have happened: yes
 * - What to do: Delete values, add nodes, or raise `bytesMax`. If a node reports a full disk, make room on it. If the error names a key, delete it and write a smaller value.
 */
export class TableFullError extends Error {
  readonly code = "DHT_FULL";
  override readonly name = "TableFullError";
  /** One of the nodes may have stored the value. */
  readonly mayCommit = true;

  /** `unmergedKey` is a key that `leave()` could not hand over. */
  constructor(unmergedKey?: string) {
    super(
      unmergedKey !== undefined
        ? `leave() cannot hand over the key ${JSON.stringify(unmergedKey)}, because merge fails or the result exceeds valueBytesMax. Keep this node's folder. Read the key, delete it, write a smaller value, and call leave() again.`
        : "The holders of this key have no room. Delete values, add nodes, or raise bytesMax. Tombstones take room until keepDeletedMs has passed. If a warning names the key, its merged value exceeds valueBytesMax. If a node reports a full disk, make room on it.",
    );
  }

  static readonly shared?: unknown = /* @__PURE__ */ shareClass(TableFullError, "dht.TableFullError");
}

/**
 * A value or a multicast message exceeds the configured size limit.
 * - May have happened: no
 * - What to do: Split the data into smaller parts, or raise the size limit on every node.
 */
export class ValueTooLargeError extends Error {
  readonly code = "DHT_VALUE_TOO_LARGE";
  override readonly name = "ValueTooLargeError";
  readonly mayCommit = false;

  constructor(bytes: number, bytesMax: number, option: string) {
    super(
      `The data has ${bytes} bytes, but ${option} is ${bytesMax}. Raise the limit on every node, or split the data.`,
    );
  }

  static readonly shared?: unknown = /* @__PURE__ */ shareClass(ValueTooLargeError, "dht.ValueTooLargeError");
}

/**
 * This node's codec cannot decode a value that another node wrote.
 * - May have happened: not applicable
 * - What to do: Use the same codec on all nodes.
 */
export class UndecodableValueError extends Error {
  readonly code = "DHT_UNDECODABLE_VALUE";
  override readonly name = "UndecodableValueError";

  constructor(key: string, options: ErrorOptions) {
    super(`The value of ${JSON.stringify(key)} cannot be decoded. Use the same codec on all nodes.`, options);
  }

  static readonly shared?: unknown = /* @__PURE__ */ shareClass(
    UndecodableValueError,
    "dht.UndecodableValueError",
  );
}
