// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.hotpath;

/**
 * A path to the holder.
 *
 * @param name the label in reports
 * @param port the plaintext loopback port that clients call
 * @param pid the process that listens on the port: the holder or a forwarder
 */
record Target(String name, int port, long pid) {}
