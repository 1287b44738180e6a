// The package for tests that name ids, reuse them or compare bytes: here the option `replica` means `unsafeReplicaId`.
import * as crdt from "../../src/index.ts";

export * from "../../src/index.ts";

function exact<Create extends (...args: never[]) => unknown>(create: Create): Create {
  return ((...args: unknown[]) => {
    const { replica, ...others } = Object(args.at(-1));
    const given = replica === undefined ? args : args.with(-1, { ...others, unsafeReplicaId: replica });
    return create(...(given as never[]));
  }) as unknown as Create;
}

export const createText = exact(crdt.createText);
export const decodeText = exact(crdt.decodeText);
export const createRichText = exact(crdt.createRichText);
export const decodeRichText = exact(crdt.decodeRichText);
export const createList = exact(crdt.createList);
export const decodeList = exact(crdt.decodeList);
export const createMovableList = exact(crdt.createMovableList);
export const decodeMovableList = exact(crdt.decodeMovableList);
export const createDocument = exact(crdt.createDocument);
export const decodeDocument = exact(crdt.decodeDocument);
