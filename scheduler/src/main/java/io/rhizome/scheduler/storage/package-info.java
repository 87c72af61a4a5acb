// SPDX-License-Identifier: Apache-2.0
/**
 * Decides what a node gives up for room: {@link io.rhizome.scheduler.storage.CacheEviction} in
 * memory, and {@link io.rhizome.scheduler.storage.Retention} on disk. Pure functions that depend on
 * no other package.
 */
@NullMarked
package io.rhizome.scheduler.storage;

import org.jspecify.annotations.NullMarked;
