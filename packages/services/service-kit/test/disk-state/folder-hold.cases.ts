import { join } from "node:path";
import { createHost, FolderInUseError, withHost } from "@coterie/host";
import { temporaryFolder } from "@coterie/test-support";
import test from "ava";
import { StateFiles } from "../../src/disk-state/index.ts";

async function setUp(t) {
  const directory = temporaryFolder(t);
  const start = () => createHost({ id: "a", listen: "tcp://127.0.0.1:*", directory, keepAlive: false });
  const host = await start();
  const filesOf = (name, open = (file) => ({ file, store() {}, closeReaders() {} })) =>
    new StateFiles(join(directory, name), { open }, undefined, withHost(host, {}));
  return { start, host, filesOf };
}

test.serial("a closed host's folder stays locked until its last state file closes", async (t) => {
  const { start, host, filesOf } = await setUp(t);
  const [restored, cleared] = [filesOf("restored"), filesOf("cleared")];
  await restored.open();
  await restored.restore(async () => {}, new Map());
  await cleared.open();
  await cleared.clear();
  await host.close();
  for (const files of [restored, cleared]) {
    await t.throwsAsync(start, { instanceOf: FolderInUseError });
    await StateFiles.closeAll(files);
  }
  await (await start()).close();
});

test.serial("a state file that fails to open does not hold the folder", async (t) => {
  const { start, host, filesOf } = await setUp(t);
  const files = filesOf("state", () => {
    throw new Error("unreadable");
  });
  await t.throwsAsync(files.open(), { message: "unreadable" });
  await host.close();
  await (await start()).close();
});
