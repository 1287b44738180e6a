// Runs these tests in one process, because the start of a process takes longer than most of them.
import "./causal-context.cases.ts";
import "./causal-delivery.cases.ts";
import "./diagram.cases.ts";
import "./dotted.cases.ts";
import "./hybrid.cases.ts";
import "./interval-tree.cases.ts";
import "./known-bugs.cases.ts";
import "./matrix.cases.ts";
import "./stability.cases.ts";
import "./vector-clock.cases.ts";
import "./version-vector.cases.ts";
import "./version-vector-codec.cases.ts";
import "./callbacks.cases.ts";
