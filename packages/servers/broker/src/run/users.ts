import { folderOwner } from "@coterie/host";
import { takeFolder } from "@coterie/host/internal";
import { fileDisk, openAtomicFile } from "@coterie/storage";
import type { BrokerAdmin } from "../node/access/admin-types.ts";
import type { Server } from "../node/server.ts";
import { type Flags, usersOf } from "./flags.ts";
import { readText } from "./text-file.ts";

/** If this file exists, the node has no default user, even if it later starts without `--definitions`. */
const noGuestPath = "broker/no-guest";

/** The users of a `--user-file`. Throws an error that names the invalid line. */
export function usersOfFile(file: string, text: string): Flags["users"] {
  const entries = text
    .split(/\r*\n|\r/)
    .map((line, index) => [`Line ${index + 1} of --user-file ${file}`, line] as const)
    .filter(([, line]) => !/^\s*(#[^:]*)?$/.test(line));
  if (entries.length === 0) throw new Error(`--user-file ${file} has no users. Add a line NAME:PASSWORD.`);
  return usersOf(entries);
}

function definesUsers(definitions: unknown): boolean {
  const { users } = (definitions ?? {}) as { readonly users?: unknown };
  return Array.isArray(users) && users.length > 0;
}

/**
 * The option `users` of the node. As in RabbitMQ, a new broker that gets its users from definitions has no `guest`. A broker that
 * already has `guest` keeps it, because clients may use it. Call this before the host claims the folder.
 */
export async function configuredUsers(flags: Flags, definitions: unknown): Promise<Flags["users"]> {
  const { data, users, userFile, hasUsers } = flags;
  const listed = userFile === undefined ? {} : usersOfFile(userFile, await readText("--user-file", userFile));
  const disk = fileDisk(data);
  let hasNoGuest = (await disk.list("broker")).includes("no-guest");
  if (!hasNoGuest && definesUsers(definitions) && (hasUsers || (await folderOwner(data)) === undefined)) {
    await disk.createFolder("host");
    await using _lock = await takeFolder(data);
    await (await openAtomicFile(disk, noGuestPath)).replace(new Uint8Array());
    hasNoGuest = true;
  }
  return hasUsers || hasNoGuest ? { ...listed, ...users } : { guest: "guest" };
}

/** Whether the settings give the broker other logins than the default one. */
export function setsLogins({ clientCa }: Flags, users: Flags["users"], definitions: unknown): boolean {
  const hasOnlyGuest = Object.keys(users).length === 1 && users.guest === "guest";
  return !hasOnlyGuest || clientCa !== undefined || definesUsers(definitions);
}

/** Whether the broker now has other logins than the default one, with which every user of the machine is an administrator. */
export function hasLogins({ admin, logins }: Server): boolean {
  const guest = logins.check({ user: "guest", password: "guest", isLocal: true });
  const [first, ...others] = admin.users();
  return guest === undefined || others.length > 0 || !first?.tags.includes("administrator");
}

/** Warns if the default user is still there after `--definitions` were imported. */
export function warnOfGuest(admin: BrokerAdmin, warn: (text: string) => void): void {
  if (admin.users().some(({ name, isConfigured }) => name === "guest" && isConfigured))
    warn(
      "the default user guest, with the password guest, is an administrator. Clients on this machine can log in as guest, and so can clients of a local proxy. Define your own users, then send DELETE /api/users/guest. To keep guest without this warning, set --user guest:guest.",
    );
}
