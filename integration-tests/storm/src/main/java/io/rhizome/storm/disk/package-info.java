// SPDX-License-Identifier: Apache-2.0
/**
 * Adds faults to the real files of virtual hosts. Start at {@link
 * io.rhizome.storm.disk.VirtualDisk}. The JDK's own classes call this package, so it lies on the
 * boot class path, and imports only the JDK and {@code jvm}.
 */
@NullMarked
package io.rhizome.storm.disk;

import org.jspecify.annotations.NullMarked;
