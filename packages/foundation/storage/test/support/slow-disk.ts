import type { Disk, DiskFile } from "../../src/index.ts";
import type { Chance } from "./crash-disk.ts";

export async function turns(count: number): Promise<void> {
  for (let turn = 0; turn < count; turn++) await null;
}

/** Waits until everything that needs no timer has happened. */
export const idle = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

/** Delays some calls, so that others overtake them. The calls of one open file stay in order. Counts the open files. */
export function slowDisk(disk: Disk, random: Chance): Disk & { openFiles: number } {
  const delayed = async (target, name, args) => {
    if (random(3) === 0) await turns(random(40));
    return target[name](...args);
  };
  const slowFile = (file: DiskFile): DiskFile => {
    let last: Promise<unknown> = Promise.resolve();
    let isOpen = true;
    const inOrder =
      (name) =>
      (...args) => {
        if (!isOpen) return Promise.reject(new Error(`${name} of ${file.path}, which is closed`));
        const result = last.then(() => delayed(file, name, args));
        last = result.catch(() => {});
        return result;
      };
    const close = async () => {
      if (isOpen) slow.openFiles--;
      isOpen = false;
      await last;
    };
    const calls = ["size", "read", "write", "truncate", "sync"].map((name) => [name, inOrder(name)]);
    slow.openFiles++;
    return { ...Object.fromEntries(calls), path: file.path, close, [Symbol.asyncDispose]: close };
  };
  const calls = ["list", "createFolder", "rename", "remove", "syncFolder"].map((name) => [
    name,
    (...args) => delayed(disk, name, args),
  ]);
  const slow = {
    ...Object.fromEntries(calls),
    openFiles: 0,
    open: async (...args) => slowFile(await delayed(disk, "open", args)),
  };
  return slow;
}
