// SPDX-License-Identifier: Apache-2.0
@NullMarked
package io.rhizome.node.policy.routing;

import org.jspecify.annotations.NullMarked;
