// A secret key does not fit where a verifier key belongs.
import { createKey, verifyKeys } from "../../src/index.ts";

// @ts-expect-error: the key is secret
export const withSecretKey = () => verifyKeys("", createKey("log.example"));
