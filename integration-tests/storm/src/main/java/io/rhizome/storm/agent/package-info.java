// SPDX-License-Identifier: Apache-2.0
/**
 * Rewrites the classes of the JDK, the libraries and the product as they load, so that they call
 * the world's {@link io.rhizome.storm.jvm.Hook}s. All other code runs as shipped.
 */
@NullMarked
package io.rhizome.storm.agent;

import org.jspecify.annotations.NullMarked;
