// SPDX-License-Identifier: Apache-2.0
package io.rhizome.client.entry;

/**
 * Opens the connections that carry requests to entries. No method blocks or calls the driver.
 *
 * @param <C> the connection to one entry
 */
public interface EntryTransport<C> {
  /** Returns whether the transport needs the entry's HTTP port. */
  boolean needsHttp();

  /** Returns the name under which the entries list this client if it is paired; empty for none. */
  default String machineName() {
    return "";
  }

  /** Returns a connection that connects on its first use. */
  C open(EntryPorts ports);

  /** Closes a connection. Its open requests must fail. */
  void close(C connection);
}
