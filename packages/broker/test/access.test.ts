// Users, vhosts, permissions and policies. These tests share a process, because its start takes longer than most of them.
import "./access.cases.ts";
import "./admin.cases.ts";
import "./patterns.cases.ts";
