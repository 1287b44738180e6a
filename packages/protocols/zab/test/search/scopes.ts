import { scopesOf } from "@coterie/consensus-suites/test/search/member-scopes";
import { memberWalks } from "@coterie/consensus-suites/test/search/member-walks";
import { ZabCore } from "../../src/core/zab-core.ts";
import { Message } from "../../src/gen/zab.ts";

const protocol = { createCore: (...parts) => new ZabCore(...parts), codec: Message };

// Raft's scopes cover the broadcast, which both protocols share.
export const small = ["voter-crashes"].map((name) => scopesOf(protocol)(name));

export const large = [];

export const walks = [memberWalks("zab-walks", protocol)];
