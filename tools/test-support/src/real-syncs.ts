import fs from "node:fs";
import { syncBuiltinESMExports } from "node:module";
import { join } from "node:path";

/**
 * Describes each real `fsync` in `root` during `act`: a file as "NAME: N bytes", a folder as "NAME: its names". A sync that
 * `act` does not wait for is left out. The test must be serial.
 */
export async function realSyncs(root: string, act: () => Promise<unknown>): Promise<string[]> {
  const { fsync } = fs;
  const syncs: string[] = [];
  const describe = (fd: number): void => {
    const found = fs.fstatSync(fd);
    const names = [".", ...fs.readdirSync(root, { recursive: true, encoding: "utf8" })];
    const name = names.find(
      (one) => fs.statSync(join(root, one), { throwIfNoEntry: false })?.ino === found.ino,
    );
    if (name !== undefined)
      syncs.push(
        `${name}: ${found.isFile() ? `${found.size} bytes` : fs.readdirSync(join(root, name)).sort().join(" ")}`,
      );
  };
  Object.assign(fs, {
    fsync: (fd: number, done: fs.NoParamCallback) =>
      setImmediate(() => {
        describe(fd);
        done(null);
      }),
  });
  syncBuiltinESMExports();
  try {
    await act();
    return [...syncs];
  } finally {
    Object.assign(fs, { fsync });
    syncBuiltinESMExports();
  }
}

export const syncsFolders: boolean = process.platform !== "win32";
