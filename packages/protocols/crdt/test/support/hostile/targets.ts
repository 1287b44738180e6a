import { documents } from "./documents.ts";
import { messages } from "./messages.ts";
import { sequences } from "./sequences.ts";
import { states } from "./states.ts";
import type { Target } from "./target.ts";

/** All targets. */
export const targets: readonly Target[] = [...states, ...sequences, ...documents, ...messages];
