import { OptionError } from "@coterie/options";
import type { TransactionId } from "../../core/transaction-id.ts";

/** The `formatID` of this package's XA transactions: "cote" in ASCII. */
export const formatId = 0x636f7465;
/** An XA id has two parts of this maximum length. `XA RECOVER` returns them as one string. */
const partLengthMax = 64;

/** The names of one transaction on the server, quoted because XA statements take no parameters. */
export interface Names {
  /** As returned by `XA RECOVER`, without quotes. */
  readonly name: string;
  readonly xid: string;
  /**
   * A user-level lock that the transaction's session holds. It identifies the session for other connections, also after a
   * restart of the node. A connection id would not be safe, because a restarted server reuses connection ids.
   */
  readonly lock: string;
}

/** Returns the prefix of a participant's XA ids. It has hashes, because the names and a transaction id could be too long. */
export function taggedPrefixOf(node: string, participant: string, database: string): string {
  const prefix = databasePrefixOf(node, participant, database);
  return database === "" ? prefix : `${prefix.slice(0, -1)}_${tagOf(database)}:`;
}

/** Lets other participants see the database of a branch. A collision only makes a read wait. */
const tagOf = (database: string): string => hash(database.toLowerCase()).slice(-6);

/** Returns whether an XA id may be that of a participant with one of these databases. */
export function mayBelongTo(name: string, databases: readonly string[]): boolean {
  const tag = /^[a-z\d]+_(\w+):/.exec(name)?.[1];
  return tag === undefined || databases.some((one) => one === "" || tagOf(one) === tag);
}

/** Returns the prefix of stored ids without a tag. */
export function databasePrefixOf(node: string, participant: string, database: string): string {
  return `${hash(`${node}:${participant}:${database}`)}:`;
}

/** Returns the prefix of stored ids that name no database. It is the same for all databases of a server. */
export function prefixOf(node: string, participant: string): string {
  return `${hash(`${node}:${participant}`)}:`;
}

export function namesOf(prefix: string, id: TransactionId): Names {
  const name = `${prefix}${id}`;
  if (!/^[A-Za-z0-9._:-]+$/.test(name) || name.length > 2 * partLengthMax)
    throw new OptionError(`${JSON.stringify(id)} is not the id of a transaction.`);
  return {
    name,
    xid: `'${name.slice(0, partLengthMax)}', '${name.slice(partLengthMax)}', ${formatId}`,
    lock: `'coterie ${hash(name)}'`,
  };
}

/** Names a user-level lock that a session holds during any transaction of this package. */
export const sessionLock = (session: string = "CONNECTION_ID()"): string => `CONCAT('coterie #', ${session})`;

/** FNV-1a with 64 bits. Servers store the result, so it must never change. */
function hash(text: string): string {
  let value = 0xcbf29ce484222325n;
  for (const character of text)
    value = BigInt.asUintN(64, (value ^ BigInt(character.charCodeAt(0))) * 0x100000001b3n);
  return value.toString(36);
}
