// SPDX-License-Identifier: Apache-2.0
/**
 * File operations that differ between POSIX systems and Windows. Start reading at {@link
 * io.rhizome.store.platform.FileModes}. Depends on the JDK only.
 */
@NullMarked
package io.rhizome.store.platform;

import org.jspecify.annotations.NullMarked;
