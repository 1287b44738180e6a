// In a bundle for browsers, each import of `#node/...` leads to this file.
import { NodeOnlyError } from "@coterie/options";

const advice = "In a browser, use memoryNetwork or @coterie/simulation.";

export async function createZmqTransport(): Promise<never> {
  throw new NodeOnlyError("createZmqTransport", advice);
}

export async function checkLibzmq(): Promise<never> {
  throw new NodeOnlyError("checkLibzmq", advice);
}

export function generateKeys(): never {
  throw new NodeOnlyError("generateKeys", advice);
}

export function keysFromSecret(): never {
  throw new NodeOnlyError("keysFromSecret", advice);
}

export function keysFromSecrets(): never {
  throw new NodeOnlyError("keysFromSecrets", advice);
}
