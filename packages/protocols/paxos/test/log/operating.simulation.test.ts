import { testAddVoter } from "@coterie/raft/test/add-voter";
import { testBeginning } from "@coterie/raft/test/beginning";
import { testDigests } from "@coterie/raft/test/digests";
import { testFollowing } from "@coterie/raft/test/following";
import { testOldCopies } from "@coterie/raft/test/old-copies";
import { testRemoveVoter } from "@coterie/raft/test/remove-voter";
import { testSecondGroup } from "@coterie/raft/test/second-group";
import { beginFrom, createPaxos, createPaxosGroups } from "../../src/index.ts";

testAddVoter("Paxos", createPaxos);
testRemoveVoter("Paxos", createPaxos);
testFollowing("Paxos", createPaxos);
testDigests("Paxos", createPaxos);
testBeginning("Paxos", createPaxos, beginFrom);
testSecondGroup("Paxos", createPaxos, createPaxosGroups, beginFrom);
testOldCopies("Paxos", createPaxos, createPaxosGroups);
