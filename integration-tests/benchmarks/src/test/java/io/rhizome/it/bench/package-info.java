// SPDX-License-Identifier: Apache-2.0
/** Tests of the benchmark harness. The proxy and the load client run against a TLS echo server. */
@NullMarked
package io.rhizome.it.bench;

import org.jspecify.annotations.NullMarked;
