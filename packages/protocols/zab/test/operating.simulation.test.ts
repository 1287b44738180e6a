import { testAddVoter } from "@coterie/raft/test/add-voter";
import { testBeginning } from "@coterie/raft/test/beginning";
import { testDigests } from "@coterie/raft/test/digests";
import { testFollowing } from "@coterie/raft/test/following";
import { testOldCopies } from "@coterie/raft/test/old-copies";
import { testRemoveVoter } from "@coterie/raft/test/remove-voter";
import { testSecondGroup } from "@coterie/raft/test/second-group";
import { beginFrom, createZab, createZabGroups } from "../src/index.ts";

testAddVoter("Zab", createZab);
testRemoveVoter("Zab", createZab);
testFollowing("Zab", createZab);
testDigests("Zab", createZab);
testBeginning("Zab", createZab, beginFrom);
testSecondGroup("Zab", createZab, createZabGroups, beginFrom);
testOldCopies("Zab", createZab, createZabGroups);
