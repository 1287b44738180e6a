import { folderOwner } from "@coterie/host";
import { fileDisk, openAtomicFile } from "@coterie/storage";
import type { BrokerAdmin } from "../node/access/admin-types.ts";
import { type Flags, flawsOfUser, usersOf } from "./flags.ts";
import { readText } from "./text-file.ts";

type Warn = (text: string) => void;

/** If this file exists, the node has no default user, even if it later starts without `--definitions`. */
const noGuestPath = "broker/no-guest";

/** The users of a `--user-file`. Each line is taken as it is, because any character can be part of a password. */
export function usersOfFile(file: string, text: string, warn: Warn): Flags["users"] {
  const users = new Map<string, string>();
  for (const [index, line] of text.split(/\r*\n|\r/).entries()) {
    if (line.trim() === "" || /^\s*#[^:]*$/.test(line)) continue;
    const place = `Line ${index + 1} of --user-file ${file}`;
    const [name, password] = Object.entries(usersOf(place, [line]))[0]!;
    if (/^\s*#/.test(name)) warn(`${place} is not a comment: it defines a user whose name begins with #.`);
    for (const flaw of flawsOfUser(name, password)) warn(`${place} ${flaw}`);
    if (users.has(name)) warn(`${place} repeats a user. The last password counts.`);
    users.set(name, password);
  }
  if (users.size === 0) warn(`--user-file ${file} has no users.`);
  return Object.fromEntries(users);
}

function definesUsers(definitions: unknown): boolean {
  const { users } = (definitions ?? {}) as { readonly users?: unknown };
  return Array.isArray(users) && users.length > 0;
}

/**
 * The option `users` of the node. As in RabbitMQ, a new broker that gets its users from definitions has no `guest`. A broker that
 * already has `guest` keeps it, because clients may use it. Call this before the host claims the folder.
 */
export async function configuredUsers(
  flags: Flags,
  definitions: unknown,
  warn: Warn,
): Promise<Flags["users"]> {
  const { data, users, userFile, hasUsers } = flags;
  const listed =
    userFile === undefined ? {} : usersOfFile(userFile, await readText("--user-file", userFile), warn);
  const disk = fileDisk(data);
  let hasNoGuest = (await disk.list("broker")).includes("no-guest");
  if (!hasNoGuest && definesUsers(definitions) && (hasUsers || (await folderOwner(data)) === undefined)) {
    await (await openAtomicFile(disk, noGuestPath)).replace(new Uint8Array());
    hasNoGuest = true;
  }
  return hasUsers || hasNoGuest ? { ...listed, ...users } : { guest: "guest" };
}

/** Warns if the default user is still there after `--definitions` were imported. */
export function warnOfGuest(admin: BrokerAdmin, warn: Warn): void {
  if (admin.users().some(({ name, isConfigured }) => name === "guest" && isConfigured))
    warn(
      "the default user guest, with the password guest, is an administrator. Clients on this machine can log in as guest, and so can clients of a local proxy. Define your own users, then send DELETE /api/users/guest. To keep guest without this warning, set --user guest:guest.",
    );
}
