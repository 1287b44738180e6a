// What this machine lets a test do in Linux namespaces of its own.

import { spawnSync } from "node:child_process";
import { tmpdir } from "node:os";

const isRoot = process.getuid?.() === 0;
const succeeds = ([command, ...args]: string[]): boolean => spawnSync(command!, args).status === 0;

/** Put before a command, it gives the command its own mounts. */
export const ownMounts = ["unshare", isRoot ? "-m" : "-rm"];
/** Put before a command, it runs the command as if in a container. It adds no process, so a signal reaches the command. */
export const container = ["unshare", isRoot ? "-nm" : "-rnm"];

export const canMount = succeeds([...ownMounts, "mount", "-t", "tmpfs", "none", tmpdir()]);
export const hasContainers = succeeds([...container, "true"]);
