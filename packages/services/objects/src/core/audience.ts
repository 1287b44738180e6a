// Broadcasts for some clients only. The audience is stored with the message, so it also holds for clients that resume.
import type { Audience, Broadcast, ClientConnection } from "../definition.ts";
import { ObjectOptionError } from "../errors.ts";
import { decode } from "./values/json.ts";

/** No value begins with this mark. */
const mark = "@";
const fields: readonly string[] = ["users", "tags", "exceptUsers"];

export const isTextList = (value: unknown): value is readonly string[] =>
  Array.isArray(value) && Array.from(value).every((member) => typeof member === "string");

/** The line that precedes the message in the store. A mistake must not widen the audience, so it throws `ObjectOptionError`. */
export function audienceLine(audience: Audience): string {
  const given = Object.entries(audience ?? {});
  if (given.length === 0 || !given.every(([field, list]) => fields.includes(field) && isTextList(list)))
    throw new ObjectOptionError(
      'broadcastTo takes users, tags or exceptUsers, each a list of strings: broadcastTo({ users: ["ada"] }, message).',
    );
  return `${mark}${JSON.stringify(Object.fromEntries(given))}\n`;
}

export function decodeBroadcast(sequence: number, text: string): Broadcast {
  if (!text.startsWith(mark)) return { sequence, message: decode(text) };
  const end = text.indexOf("\n");
  return { sequence, message: decode(text.slice(end + 1)), audience: JSON.parse(text.slice(1, end)) };
}

export function isInAudience(
  { users, tags, exceptUsers }: Audience,
  client: Pick<ClientConnection, "user" | "tags">,
): boolean {
  const hasUser = (list: Audience["users"]): boolean => client.user !== "" && !!list?.includes(client.user);
  if (hasUser(exceptUsers)) return false;
  return !(users || tags) || hasUser(users) || !!tags?.some((tag) => client.tags?.includes(tag));
}
