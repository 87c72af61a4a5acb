// SPDX-License-Identifier: Apache-2.0
/**
 * Runs nodes with a full disk, little memory, a wrong clock or a slow link. Start reading at {@link
 * io.rhizome.it.faults.DiskFullIT}.
 */
@NullMarked
package io.rhizome.it.faults;

import org.jspecify.annotations.NullMarked;
