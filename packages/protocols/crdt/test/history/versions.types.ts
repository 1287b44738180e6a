// What the compiler accepts as arguments of `compare`. This code does not run.
import { compare, versionVector } from "@coterie/clocks";
import type { DocumentVersion, StateVersion, Version } from "../../src/index.ts";

declare const text: Version;
declare const document: DocumentVersion;
declare const state: StateVersion;

compare(text, text);
compare(text, new Map([["ann", 1]]));
compare(document, document);
compare(state, state);
compare(versionVector(text), versionVector(document.seen));
// @ts-expect-error A text and a document have no common history.
compare(text, document);
// @ts-expect-error The version must be converted first.
compare(text, versionVector());
