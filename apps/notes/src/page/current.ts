// The list that this page shows, and its connection.
import { createDocument } from "@coterie/crdt";
import { connectDocuments } from "@coterie/crdt-sync/client";
import { ownerOf } from "../api.ts";
import { type List, list } from "../list.ts";
import { knownLists, session, setKnownList, setUnsent } from "./session.ts";

/** Each list has its own address: /?list=shopping */
export const addressOf = (name: string): string => `/?${new URLSearchParams({ list: name })}`;
export const name = new URLSearchParams(location.search).get("list") ?? "to do";
export const owner = ownerOf(name);
export const isOwner = owner !== undefined && owner === session?.user;

export const createList = (): List => createDocument(list);
export const content = createList();
export const client = connectDocuments("/", {
  keep: "coterie-notes",
  account: session?.user ?? null,
  token: session?.key ?? "",
});
export const room = client.open(name, content);

/** Why the server has closed the list, such as `forbidden` or `deleted`. */
export const refusal = (): string | undefined => (room.status.error as { code?: string } | undefined)?.code;

/** Until the server has replied, the rights of the last visit apply. */
const wasReader = knownLists().some((known) => known.name === name && known.role === "reader");
export const mayWrite = (): boolean =>
  room.status.error === undefined && (room.status.mayWrite ?? !wasReader);

/** Records what other pages need to know about this list: its title, the user's role, and unsent changes. */
function remember(): void {
  const { isStored, isConnected } = room.status;
  if (isStored || refusal() === "deleted") setUnsent(name, false);
  if (refusal() === "deleted") setKnownList(name);
  else if (owner !== undefined && (isConnected || isOwner)) {
    const role = isOwner ? "owner" : mayWrite() ? "writer" : "reader";
    setKnownList(name, { name, title: content.root.title.toString().slice(0, 200), role });
  }
}

room.onStatus(remember);
content.onChange(({ origin }) => {
  if (origin === "local") setUnsent(name, true);
  queueMicrotask(remember);
});
