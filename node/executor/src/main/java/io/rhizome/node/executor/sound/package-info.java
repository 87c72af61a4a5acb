// SPDX-License-Identifier: Apache-2.0
/**
 * Decodes and resamples recordings. Depends only on {@code steps}. Start with {@code Recording}.
 */
package io.rhizome.node.executor.sound;
