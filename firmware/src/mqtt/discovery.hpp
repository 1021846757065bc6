// Home Assistant's discovery messages for a Device, as in mqtt/discovery.py.
#pragma once

#include "settings.hpp"

namespace kube32::mqtt {

// "kube32_CLUSTER", the level of a discovery topic that marks it as this cluster's.
std::string node_id(const Settings &settings);

// The entities in a driver's description: the fields that are particular to each, by "COMPONENT/NAME".
// Sets `is_complete` to false if one is left out.
Value entities_of(const Value &description, bool &is_complete);

// `key` is the Device's "NAMESPACE/NAME", and `entity` a key of entities_of().
std::string config_topic(const Settings &settings, std::string_view key, std::string_view entity);
std::string config_payload(const Settings &settings, std::string_view key, std::string_view driver,
                           const Member &entity, bool has_own_driver = false);

} // namespace kube32::mqtt
