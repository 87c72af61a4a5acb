// SPDX-License-Identifier: Apache-2.0
package io.rhizome.storm.net;

import java.net.SocketOption;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Remembers the options of a socket. Only those of TCP keep-alive have an effect. */
final class SocketOptions {
  private final Map<SocketOption<?>, Object> values = new HashMap<>();

  void set(SocketOption<?> name, Object value) {
    values.put(name, value);
  }

  <T> @Nullable T get(SocketOption<T> name) {
    return name.type().cast(values.get(name));
  }
}
