import { testAddVoter } from "@coterie/consensus-suites/test/add-voter";
import { testBeginning } from "@coterie/consensus-suites/test/beginning";
import { testDigests } from "@coterie/consensus-suites/test/digests";
import { testFollowing } from "@coterie/consensus-suites/test/following";
import { testOldCopies } from "@coterie/consensus-suites/test/old-copies";
import { testRemoveVoter } from "@coterie/consensus-suites/test/remove-voter";
import { testSecondGroup } from "@coterie/consensus-suites/test/second-group";
import { beginFrom, createPaxos, createPaxosGroups } from "../../src/index.ts";

testAddVoter("Paxos", createPaxos);
testRemoveVoter("Paxos", createPaxos);
testFollowing("Paxos", createPaxos);
testDigests("Paxos", createPaxos);
testBeginning("Paxos", createPaxos, beginFrom);
testSecondGroup("Paxos", createPaxos, createPaxosGroups, beginFrom);
testOldCopies("Paxos", createPaxos, createPaxosGroups);
