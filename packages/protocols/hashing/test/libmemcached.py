"""Asks libmemcached which server owns each key. It connects to none of them.

Reads [{"servers": [{"id": "host:port", "weight": 1}], "keys": [hex]}], and prints the owners' positions for each entry.
"""
import json
import sys
from ctypes import CDLL, c_char_p, c_int, c_size_t, c_uint16, c_uint32, c_uint64, c_void_p

KETAMA_WEIGHTED = 16

lib = CDLL("libmemcached.so.11")
lib.memcached_create.restype = c_void_p
lib.memcached_free.argtypes = [c_void_p]
lib.memcached_behavior_set.argtypes = [c_void_p, c_int, c_uint64]
lib.memcached_server_add_with_weight.argtypes = [c_void_p, c_char_p, c_uint16, c_uint32]
lib.memcached_generate_hash.argtypes = [c_void_p, c_char_p, c_size_t]


def owners(servers, keys):
    client = lib.memcached_create(None)
    for server in servers:
        host, port = server["id"].rsplit(":", 1)
        assert lib.memcached_server_add_with_weight(client, host.encode(), int(port), server["weight"]) == 0
    assert lib.memcached_behavior_set(client, KETAMA_WEIGHTED, 1) == 0
    found = [lib.memcached_generate_hash(client, key, len(key)) for key in map(bytes.fromhex, keys)]
    lib.memcached_free(client)
    return found


print(json.dumps([owners(**entry) for entry in json.load(sys.stdin)]))
