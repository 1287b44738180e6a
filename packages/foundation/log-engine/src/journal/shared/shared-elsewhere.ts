import type { Disk } from "@coterie/ports";
import { peekJournal } from "@coterie/storage";
import { SharedRecord } from "../../gen/log.ts";
import { groupsFolder, type Protocol } from "../../protocol.ts";
import { protocolNames } from "../other-protocols.ts";
import { Part } from "./part.ts";

/**
 * Refuses to create a group's own journal if a shared journal has data of the group, because the group would start without this
 * data. Reads shared journals only while the group has no journal of its own. Throws `GroupStateError`.
 */
export async function refuseSharedJournal(
  disk: Disk,
  { name, errors }: Pick<Protocol, "name" | "errors">,
  group: string,
): Promise<void> {
  if ((await disk.list(`${name}/${group}/journal`)).length > 0) return;
  for (const owner of protocolNames) {
    if (!(await hasGroup(disk, `${groupsFolder({ name: owner })}/journal`, group))) continue;
    const create = `create${owner[0]!.toUpperCase()}${owner.slice(1)}Groups`;
    throw new errors.GroupStateError(
      `Group ${group} on this node's disk is in the shared journal of ${create}, and would start without its data. Open it with ${create} on the same host, or give the new group another name.`,
    );
  }
}

async function hasGroup(disk: Disk, folder: string, group: string): Promise<boolean> {
  const part = new Part(group);
  const replay = (bytes: Uint8Array, position: number): void => {
    const record = SharedRecord.decode(bytes);
    if (record.group === group) part.found(record, position, bytes.length);
  };
  await peekJournal(disk, { folder, identity: folder, replay });
  part.settle();
  return !part.isEmpty;
}
