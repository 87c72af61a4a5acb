# SPDX-License-Identifier: Apache-2.0
"""Follows the documented recipe for several nodes under TLS, and kills the first: ADDRESSES CA_FILE FIRST_PID."""

import os
import signal
import sys

import tritonclient.grpc as triton
from tritonclient.utils import InferenceServerException

addresses, authority, first = sys.argv[1:]
with triton.InferenceServerClient(
    "ipv4:" + addresses,
    ssl=True,
    root_certificates=authority,
    channel_args=[("grpc.ssl_target_name_override", "mesh.local")],
) as client:
    assert client.is_server_live()
    os.kill(int(first), signal.SIGKILL)
    failures = []
    for _ in range(20):
        try:
            assert client.is_server_live()
        except InferenceServerException as error:
            failures.append(str(error))
    # Only the call that was on the broken connection may fail.
    assert len(failures) <= 1, failures

port = addresses.rpartition(":")[2]
with triton.InferenceServerClient("localhost:" + port, ssl=True, root_certificates=authority) as client:
    assert client.is_server_live()
