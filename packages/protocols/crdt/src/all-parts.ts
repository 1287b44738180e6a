import { useKind } from "./document/contents/sequences.ts";
import * as parts from "./document/parts.ts";
import type { SchemaParts } from "./document/schema/schema.ts";
import { type Maker, makers } from "./document/schema/signature.ts";
import { formattedText, movableValues, plainText, values } from "./document/sequence-kinds.ts";
import { includeLattices } from "./document/with-lattices.ts";
import { inferKinds } from "./legacy/infer-kinds.ts";
import { kindInference } from "./legacy/keyed.ts";

/** All parts of a schema. To keep a page's bundle small, import only the parts that you need from `@coterie/crdt/parts`. */
export const schema: SchemaParts = { ...parts };

// Importing the package registers all types, because a program may receive its schema as data and never call the functions of
// `schema`. In a bundle, this only works if the program uses `schema`. Other bundled programs must call the functions they
// need.
for (const kind of [plainText, formattedText, values, movableValues]) useKind(kind);
for (const [name, maker] of Object.entries(schema)) if (name !== "map") makers.set(name, maker as Maker);
includeLattices();
kindInference.provided = inferKinds;
