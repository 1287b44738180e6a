import { fromLatin1, toLatin1 } from "@coterie/store/internal/face";
import type { Calls, Codec } from "../calls.ts";
import * as errors from "../etcd-errors.ts";
import * as wire from "../gen/etcd.ts";
import type { Backend } from "../service/backend.ts";
import * as change from "./accounts.ts";
import { hashPassword, isPassword } from "./passwords.ts";

type Change = (accounts: change.Accounts, now: number) => change.Accounts;

/** Adds the calls of etcd's service Auth. */
export function addAuth(calls: Calls, backend: Backend): void {
  const { Empty, NameRequest, NamesResponse, UserRoleRequest } = wire;

  calls.unary(
    "Auth/Authenticate",
    wire.AuthenticateRequest,
    wire.AuthenticateResponse,
    async ({ name, password }) => {
      await backend.catchUp();
      const { isEnabled, users } = backend.shared.accounts;
      if (!isEnabled) throw errors.noAuth();
      const kept = users.get(name)?.password ?? null;
      if (kept === null || !(await isPassword(password, kept))) throw errors.authFailed();
      // The password may have changed while it was being checked.
      if (backend.shared.accounts.users.get(name)?.password !== kept) throw errors.authFailed();
      return { header: backend.header(), token: backend.tokenFor(name) };
    },
  );

  // Needs no login, because clients make this call before they log in.
  calls.unary("Auth/AuthStatus", Empty, wire.AuthStatusResponse, async (_, caller) => {
    await backend.authorize(caller, () => {});
    const authRevision = backend.api.kept.changes + 1;
    return { header: backend.header(), enabled: backend.shared.accounts.isEnabled, authRevision };
  });

  /** Adds a call that changes the accounts. */
  const addChange = <In>(
    path: string,
    requests: Codec<In>,
    changeFor: (request: In) => Change | Promise<Change>,
  ): void =>
    calls.unary(path, requests, wire.Acknowledged, async (request, caller) => {
      const { revision } = await backend.changeAccounts(caller, await changeFor(request));
      return { header: backend.header(revision) };
    });
  addChange("Auth/AuthEnable", Empty, () => change.enable);
  addChange("Auth/AuthDisable", Empty, () => change.disable);
  addChange("Auth/UserAdd", wire.UserAddRequest, async ({ name, password, options }) => {
    const kept = options?.noPassword ? null : await hashPassword(password);
    return (accounts, now) => change.addUser(accounts, name, kept, now);
  });
  addChange("Auth/UserChangePassword", wire.AuthenticateRequest, async ({ name, password }) => {
    const kept = await hashPassword(password);
    return (accounts, now) => change.changePassword(accounts, name, kept, now);
  });
  addChange("Auth/UserDelete", NameRequest, ({ name }) => {
    return (accounts) => change.deleteUser(accounts, name);
  });
  addChange("Auth/UserGrantRole", UserRoleRequest, ({ name, role }) => {
    return (accounts) => change.grantRole(accounts, name, role);
  });
  addChange("Auth/UserRevokeRole", UserRoleRequest, ({ name, role }) => {
    return (accounts) => change.revokeRole(accounts, name, role);
  });
  addChange("Auth/RoleAdd", NameRequest, ({ name }) => {
    return (accounts) => change.addRole(accounts, name);
  });
  addChange("Auth/RoleDelete", NameRequest, ({ name }) => {
    return (accounts) => change.deleteRole(accounts, name);
  });
  addChange("Auth/RoleGrantPermission", wire.RoleGrantRequest, ({ name, perm }) => {
    if (perm === undefined) throw errors.permissionMissing();
    const permission = { type: perm.permType, key: toLatin1(perm.key), end: toLatin1(perm.rangeEnd) };
    return (accounts) => change.grantPermission(accounts, name, permission);
  });
  addChange("Auth/RoleRevokePermission", wire.RoleRevokeRequest, ({ role, key, rangeEnd }) => {
    const keys = { key: toLatin1(key), end: toLatin1(rangeEnd) };
    return (accounts) => change.revokePermission(accounts, role, keys);
  });

  /** Adds a call that lists names, for root only. */
  const addList = (path: string, of: (accounts: change.Accounts) => ReadonlyMap<string, unknown>): void =>
    calls.unary(path, Empty, NamesResponse, async (_, caller) => {
      await backend.catchUp();
      backend.permissionsOf(caller).requireRoot();
      return { header: backend.header(), names: [...of(backend.shared.accounts).keys()].sort() };
    });
  addList("Auth/UserList", ({ users }) => users);
  addList("Auth/RoleList", ({ roles }) => roles);

  calls.unary("Auth/UserGet", NameRequest, NamesResponse, async ({ name }, caller) => {
    await backend.catchUp();
    backend.permissionsOf(caller).requireOwn(name);
    const { roles } = change.userOf(backend.shared.accounts, name);
    return { header: backend.header(), names: [...roles] };
  });
  calls.unary("Auth/RoleGet", NameRequest, wire.RoleGetResponse, async ({ name }, caller) => {
    await backend.catchUp();
    backend.permissionsOf(caller).requireOwn("", name);
    const granted = change.roleOf(backend.shared.accounts, name);
    const perm = (name === change.root ? [change.rootPermission] : granted).map(({ type, key, end }) => ({
      permType: type,
      key: fromLatin1(key),
      rangeEnd: fromLatin1(end),
    }));
    return { header: backend.header(), perm };
  });
}
