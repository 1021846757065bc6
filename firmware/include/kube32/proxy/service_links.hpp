// The environment variables that name a namespace's Services, as Kubernetes gives them to a container.
//
// Each Service has seven or more, and each Device has a Service. So only the ports are stored, and a variable
// is built when it is read.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace kube32::proxy {

class ServiceLinks {
  public:
    // Add a Service's first port first. `port_name` may be empty.
    void add(std::string_view service, std::string_view address, std::string_view port,
             std::string_view port_name);
    void erase(std::string_view wanted);

    size_t size() const { return variables_.size(); }
    size_t heap_bytes() const { return ports_.size() + size() * sizeof(Variable); }
    // Sorted by name.
    std::string name(size_t index) const;
    std::string value(size_t index) const;
    // The number of names that sort before this one.
    size_t count_before(std::string_view wanted) const;
    std::optional<std::string> find(std::string_view wanted) const;

  private:
    struct Variable {
        uint32_t port : 29; // its offset in `ports_`
        uint32_t form : 3;
    };

    bool has_at(size_t index, std::string_view wanted) const;
    std::string fill(std::string_view pattern, uint32_t port) const;

    std::string ports_; // the four arguments of each `add`, each with a 0 byte at its end
    std::vector<Variable> variables_;
};

} // namespace kube32::proxy
