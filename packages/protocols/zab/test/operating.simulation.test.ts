import { testAddVoter } from "@coterie/consensus-suites/test/add-voter";
import { testBeginning } from "@coterie/consensus-suites/test/beginning";
import { testDigests } from "@coterie/consensus-suites/test/digests";
import { testFollowing } from "@coterie/consensus-suites/test/following";
import { testOldCopies } from "@coterie/consensus-suites/test/old-copies";
import { testRemoveVoter } from "@coterie/consensus-suites/test/remove-voter";
import { testSecondGroup } from "@coterie/consensus-suites/test/second-group";
import { beginFrom, createZab, createZabGroups } from "../src/index.ts";

testAddVoter("Zab", createZab);
testRemoveVoter("Zab", createZab);
testFollowing("Zab", createZab);
testDigests("Zab", createZab);
testBeginning("Zab", createZab, beginFrom);
testSecondGroup("Zab", createZab, createZabGroups, beginFrom);
testOldCopies("Zab", createZab, createZabGroups);
