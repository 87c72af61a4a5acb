// SPDX-License-Identifier: Apache-2.0
/**
 * Loads the jars of users' routers and placement rules, and runs plug-ins that are processes.
 * Depends only on {@code io.rhizome.text}.
 */
@NullMarked
package io.rhizome.plugin;

import org.jspecify.annotations.NullMarked;
