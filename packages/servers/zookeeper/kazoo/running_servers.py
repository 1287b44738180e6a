"""A pytest plugin that runs kazoo's tests on running servers instead of those that its harness would start."""
import os
import re
import sys
from unittest import mock

import pytest

# The harness imports these for certificates, which are not needed here.
for name in ("jks", "OpenSSL"):
    sys.modules.setdefault(name, mock.MagicMock())
sys.modules.setdefault("mock", mock)

from kazoo.testing import harness  # noqa: E402


def needs_its_own(*_args, **_options):
    pytest.skip("stops, starts or changes the servers")


class Server:
    running = True
    run = stop = reset = destroy = needs_its_own

    def __init__(self, address):
        self.address = self.secure_address = address
        self.host, port = address.rsplit(":", 1)
        self.client_port = int(port)


class Cluster(list):
    stop = reset = get_ssl_client_configuration = needs_its_own

    def start(self):
        pass

    terminate = start

    def get_logs(self):
        return []


cluster = Cluster(Server(address) for address in os.environ["COTERIE_SERVERS"].split(","))
harness.get_global_cluster = lambda: cluster

# Tests that need Kerberos, TLS or servers that stop. A single server cannot be reconfigured.
elsewhere = re.compile(
    "gssapi|test_build|read_?only|ssl|request_queuing|update_host_list" + ("|reconfig" if len(cluster) == 1 else ""),
    re.IGNORECASE,
)


def pytest_collection_modifyitems(items):
    items[:] = [item for item in items if not elsewhere.search(item.nodeid)]
