import { randomUUID } from "node:crypto";
import { lstatSync, renameSync } from "node:fs";
import { errorText } from "@coterie/node-kit";
import { emitWarning } from "@coterie/options";

/** The file of a listening Unix socket. Node.js removes its path on closing, even if a successor listens there by then. */
export class SocketFile {
  readonly #path: string;
  readonly #inode: bigint | undefined;

  constructor(path: string) {
    this.#path = path;
    this.#inode = inodeOf(path);
  }

  /** Moves a successor's file aside, until the returned function is called. */
  protectSuccessor(): (() => void) | undefined {
    const inode = inodeOf(this.#path);
    if (inode === undefined || inode === this.#inode) return undefined;
    const aside = `${this.#path}.${randomUUID()}`;
    return move(this.#path, aside) ? () => void move(aside, this.#path) : undefined;
  }
}

function inodeOf(path: string): bigint | undefined {
  try {
    return lstatSync(path, { bigint: true }).ino;
  } catch {
    return undefined;
  }
}

function move(from: string, to: string): boolean {
  try {
    renameSync(from, to);
    return true;
  } catch (error) {
    const text = `cannot keep the socket file of another node, so restart that node: ${errorText(error)}`;
    emitWarning(text, "CoterieLinkWarning");
    return false;
  }
}
