import { type OtherNodes, say } from "@coterie/server/internal";

/** The backups and folders of `coterie node`. */
export const demoNodes: OtherNodes = {
  async checkBackup(chunks) {
    const { readBackup } = await import("../store/backup.ts");
    const { origin, count, revision, entries } = await readBackup(chunks);
    for await (const _ of entries);
    return `the ${count} keys of cluster ${origin.cluster}, up to revision ${revision}`;
  },
  async recover(options) {
    const { isOfOpenCluster, recover } = await import("../commands/recover.ts");
    if (await isOfOpenCluster(options.directory)) return false;
    await recover(options, say);
    return true;
  },
};
