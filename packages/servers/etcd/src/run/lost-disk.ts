import type { Host } from "@coterie/host";

interface Member {
  on(name: "lost-disk", listener: () => void): () => void;
}

/** Replaces the log's advice for a lost disk with the steps that etcd's operators know. */
export function warnOfLostDisk<Log extends Member>(host: Host, log: Log): Log {
  let hasWarned = false;
  log.on("lost-disk", () => {
    if (hasWarned) return;
    hasWarned = true;
    host.warn?.(
      `${host.id} has started with an empty folder, and has no vote. Stop it and empty its folder again. Run "etcdctl member remove" and "etcdctl member add" for it, then start it with --initial-cluster-state existing.`,
    );
  });
  return log;
}
