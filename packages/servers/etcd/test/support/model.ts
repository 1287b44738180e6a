// What etcd promises its clients, in maps: keys with their history, leases, and users with their permissions. Keys and values are
// strings with one character per byte.

export class Refused extends Error {}

/** A caller whose token is no longer valid. */
export const expired = Symbol("expired");

function refuseIf(condition, text) {
  if (condition) throw new Refused(text);
}

/** All keys of the test, and all places where its ranges begin or end. */
const places = ["a", "a\0", "b", "b\0", "c", "c\0", "d", "d\0", "e"];

/** The places in a range. An empty end means a single key, a zero byte all keys from there on. */
export function within(key, end = "") {
  if (end === "") return [key];
  return places.filter((place) => place >= key && (end === "\0" || place < end));
}

const permissions = { read: [0, 2], write: [1, 2] };

export class EtcdModel {
  time = 0;
  revision = 1;
  compacted = 0;
  keys = new Map();
  /** The keys as of each revision. */
  history = [this.keys, this.keys];
  leases = new Map();

  isEnabled = false;
  authRevision = 1;
  users = new Map();
  roles = new Map();

  // --- Permissions ----------------------------------------------------------------------------------------------------

  isRoot(user) {
    return this.users.get(user)?.has("root") ?? false;
  }

  mustLogIn(user) {
    refuseIf(this.isEnabled && user === expired, "invalid auth token");
    refuseIf(this.isEnabled && user === undefined, "user name is empty");
  }

  mustBeRoot(user) {
    this.mustLogIn(user);
    refuseIf(this.isEnabled && !this.isRoot(user), "permission denied");
  }

  /** The user needs the permission for every place in the range. */
  must(user, what, key, end) {
    this.mustLogIn(user);
    if (!this.isEnabled || this.isRoot(user)) return;
    const grants = [...(this.users.get(user) ?? [])].flatMap((role) => this.roles.get(role) ?? []);
    const isGranted = (place) =>
      grants.some((one) => permissions[what].includes(one.type) && within(one.key, one.end).includes(place));
    refuseIf(!within(key, end).every(isGranted), "permission denied");
  }

  keysOf(lease) {
    return [...this.keys.values()].filter((kv) => kv.lease === lease).map(({ key }) => key);
  }

  /** The keys of a lease end with it. */
  mustWriteKeysOf(user, lease) {
    this.mustLogIn(user);
    for (const key of this.keysOf(lease)) this.must(user, "write", key);
  }

  // --- Keys -----------------------------------------------------------------------------------------------------------

  /** Carries out changes as one revision, or as none if they change nothing. */
  commit(act) {
    const before = this.keys;
    this.keys = new Map(before);
    this.hasPut = false;
    const result = act(this.revision + 1);
    if (this.hasPut || this.keys.size < before.size) this.history[++this.revision] = this.keys;
    return result;
  }

  range({ key, end, limit = 0, ...options }, keys = this.keys) {
    const found = within(key, end).flatMap((place) => keys.get(place) ?? []);
    const {
      minModRevision = 0,
      maxModRevision = 0,
      minCreateRevision = 0,
      maxCreateRevision = 0,
      sortTarget = 0,
      sortOrder = 0,
      keysOnly,
      countOnly,
    } = options;
    const kvs = found.filter(
      ({ modRevision, createRevision }) =>
        modRevision >= minModRevision &&
        modRevision <= (maxModRevision || modRevision) &&
        createRevision >= minCreateRevision &&
        createRevision <= (maxCreateRevision || createRevision),
    );
    const by = ["key", "version", "createRevision", "modRevision", "value"][sortTarget];
    kvs.sort((a, b) => (a[by] < b[by] ? -1 : a[by] > b[by] ? 1 : 0) * (sortOrder === 2 ? -1 : 1));
    const more = limit > 0 && kvs.length > limit;
    const shown = (more ? kvs.slice(0, limit) : kvs).map((kv) => (keysOnly ? { ...kv, value: "" } : kv));
    return { kvs: countOnly ? [] : shown, count: found.length, more: more && !countOnly };
  }

  /** A put may keep the value or the lease that the key has. */
  completed(put) {
    const { value, lease } = this.keys.get(put.key) ?? {};
    return { value: put.ignoreValue ? value : put.value, lease: put.ignoreLease ? lease : put.lease };
  }

  perform(operation, revision) {
    const { type, key, prevKv } = operation;
    if (type === "range") return this.range(operation);
    if (type === "delete") {
      const { kvs } = this.range(operation);
      for (const kv of kvs) this.keys.delete(kv.key);
      return { deleted: kvs.length, prevKvs: prevKv ? kvs : [] };
    }
    const before = this.keys.get(key);
    const { version = 0, createRevision = revision } = before ?? {};
    const kv = {
      key,
      createRevision,
      modRevision: revision,
      version: version + 1,
      ...this.completed(operation),
    };
    this.keys.set(key, kv);
    this.hasPut = true;
    return { prevKv: prevKv ? before : undefined };
  }

  txn(user, { compare, success, failure }) {
    for (const branch of [success, failure]) {
      const puts = branch.filter(({ type }) => type === "put").map(({ key }) => key);
      const deleted = branch
        .filter(({ type }) => type === "delete")
        .filter(({ end }) => end !== "\0")
        .flatMap(({ key, end }) => within(key, end));
      const isTwice = new Set(puts).size < puts.length || puts.some((key) => deleted.includes(key));
      refuseIf(isTwice, "duplicate key given in txn request");
    }
    for (const { key, end } of compare) this.must(user, "read", key, end);
    for (const { type, key, end, lease, prevKv } of [...success, ...failure]) {
      this.must(user, type === "range" ? "read" : "write", key, end);
      if (lease) this.mustWriteKeysOf(user, lease);
      if (prevKv) this.must(user, "read", key, end);
    }
    const succeeded = compare.every((one) => this.holds(one));
    const operations = succeeded ? success : failure;
    const puts = operations.filter(({ type }) => type === "put");
    for (const { key, ignoreValue, ignoreLease } of puts)
      refuseIf((ignoreValue || ignoreLease) && !this.keys.has(key), "key not found");
    for (const put of puts) {
      const { lease } = this.completed(put);
      refuseIf(lease !== 0 && !this.leases.has(lease), "requested lease not found");
    }
    const responses = this.commit((revision) => operations.map((one) => this.perform(one, revision)));
    return { succeeded, responses };
  }

  /** Every key in the range must match. A missing key has only zeros, and no value. */
  holds({ key, end, target, relation, operand }) {
    const found = this.range({ key, end }).kvs.map((kv) => kv[target]);
    if (found.length === 0 && target === "value") return false;
    return (found.length === 0 ? [0] : found).every(
      (value) =>
        ({ "=": value === operand, ">": value > operand, "<": value < operand, "!=": value !== operand })[
          relation
        ],
    );
  }

  /** A put, range or delete request. */
  single(user, operation) {
    const { type, key, lease, ignoreValue, prevKv } = operation;
    if (type === "put" && ignoreValue && lease && !this.leases.has(lease)) {
      this.must(user, "write", key);
      if (prevKv) this.must(user, "read", key);
      refuseIf(true, "requested lease not found");
    }
    if (operation.type !== "range" || operation.revision === 0)
      return this.txn(user, { compare: [], success: [operation], failure: [] }).responses[0];
    this.must(user, "read", operation.key, operation.end);
    this.mustExist(operation.revision);
    return this.range(operation, this.history[operation.revision]);
  }

  mustExist(revision) {
    refuseIf(revision < this.compacted, "mvcc: required revision has been compacted");
    refuseIf(revision > this.revision, "mvcc: required revision is a future revision");
  }

  compact(user, { revision }) {
    this.mustBeRoot(user);
    refuseIf(this.compacted > 1 && revision === this.compacted, "mvcc: required revision has been compacted");
    this.mustExist(revision);
    this.compacted = revision;
    return {};
  }

  // --- Leases ---------------------------------------------------------------------------------------------------------

  wait(ms) {
    this.time += ms;
    const over = [...this.leases.values()].filter(({ endsAt }) => endsAt <= this.time);
    for (const { id } of over.sort((a, b) => a.endsAt - b.endsAt || a.id - b.id)) this.end(id);
  }

  /** Deletes the keys of a lease in one revision. */
  end(lease) {
    const keys = this.keysOf(lease);
    this.leases.delete(lease);
    this.commit(() => {
      for (const key of keys) this.keys.delete(key);
    });
  }

  /** `chosen`: the server's choice, if the client leaves it to the server. */
  grant(user, { ID, TTL }, chosen) {
    this.mustLogIn(user);
    const id = ID === 0 ? chosen : ID;
    refuseIf(this.leases.has(id), "lease already exists");
    const ttl = Math.max(2, TTL);
    this.leases.set(id, { id, ttl, endsAt: this.time + ttl * 1_000 });
    return { ID: id, TTL: ttl, error: "" };
  }

  revoke(user, { ID }) {
    this.mustWriteKeysOf(user, ID);
    refuseIf(!this.leases.has(ID), "requested lease not found");
    this.end(ID);
    return {};
  }

  keepAlive(user, { ID }) {
    this.mustWriteKeysOf(user, ID);
    const lease = this.leases.get(ID);
    if (lease) lease.endsAt = this.time + lease.ttl * 1_000;
    return { ID, TTL: lease?.ttl ?? 0 };
  }

  timeToLive(user, { ID, keys }) {
    this.mustLogIn(user);
    const names = keys ? this.keysOf(ID) : [];
    for (const key of names) this.must(user, "read", key);
    const lease = this.leases.get(ID);
    if (lease === undefined) return { ID, TTL: -1, grantedTTL: 0, keys: [] };
    return {
      ID,
      TTL: Math.floor((lease.endsAt - this.time) / 1_000),
      grantedTTL: lease.ttl,
      keys: names.sort(),
    };
  }

  leaseList(user) {
    this.mustLogIn(user);
    for (const id of this.leases.keys()) for (const key of this.keysOf(id)) this.must(user, "read", key);
    return { leases: [...this.leases.keys()].map((ID) => ({ ID })) };
  }

  // --- Users and roles ------------------------------------------------------------------------------------------------

  /** Changes users or roles, and no keys. */
  change(user, what, { name, role, perm }) {
    this.mustBeRoot(user);
    const { users, roles } = this;
    const isRootNeeded = (named) => refuseIf(this.isEnabled && named === "root", "invalid auth management");
    const userOf = () => users.get(name) ?? refuseIf(true, "user name not found");
    const roleOf = () => roles.get(role) ?? refuseIf(true, "role name not found");
    const others = () => roleOf().filter(({ key, end }) => key !== perm.key || end !== perm.end);
    const changes = {
      enable: () => {
        refuseIf(!users.has("root"), "root user does not exist");
        refuseIf(!this.isRoot("root"), "root user does not have root role");
        this.isEnabled = true;
      },
      disable: () => {
        this.isEnabled = false;
      },
      add: () => {
        refuseIf(name === "", "user name is empty");
        refuseIf(users.has(name), "user name already exists");
        users.set(name, new Set());
      },
      delete: () => {
        isRootNeeded(name);
        userOf();
        users.delete(name);
      },
      grant: () => {
        const own = userOf();
        if (role !== "root") roleOf();
        own.add(role);
      },
      revoke: () => {
        if (name === "root") isRootNeeded(role);
        refuseIf(!userOf().delete(role), "role is not granted to the user");
      },
      addRole: () => {
        refuseIf(role === "", "role name is empty");
        refuseIf(roles.has(role), "role name already exists");
        roles.set(role, []);
      },
      deleteRole: () => {
        isRootNeeded(role);
        roleOf();
        roles.delete(role);
        for (const own of users.values()) own.delete(role);
      },
      grantPermission: () => {
        roles.set(role, [...others(), perm]);
      },
      revokePermission: () => {
        refuseIf(others().length === roleOf().length, "permission is not granted to the role");
        roles.set(role, others());
      },
    };
    changes[what]();
    this.authRevision++;
    return {};
  }

  /** Users may read their own roles without being root. */
  get(user, { name }) {
    if (!this.isEnabled || user !== name) this.mustBeRoot(user);
    refuseIf(!this.users.has(name), "user name not found");
    return { names: [...this.users.get(name)].sort() };
  }

  getRole(user, { role }) {
    if (!this.users.get(user)?.has(role)) this.mustBeRoot(user);
    refuseIf(!this.roles.has(role), "role name not found");
    return { perm: role === "root" ? [{ type: 2, key: "", end: "\0" }] : this.roles.get(role) };
  }

  names(user, which) {
    this.mustBeRoot(user);
    return { names: [...this[which].keys()].sort() };
  }
}
