#include "runtime/client/client_settings.hpp"

#include <cerrno>
#include <cstdlib>
#include <fstream>
#include <sstream>
#include <stdexcept>
#include <system_error>

#include "config/config_reader.hpp"
#include "config/tls_settings.hpp"

namespace cafmq {

client_settings read_client_settings(const std::string& file) {
  std::ifstream in{file, std::ios::binary};
  in.peek(); // a directory opens, but cannot be read
  if (in.fail())
    throw std::invalid_argument("cannot read the client settings in " + file + ": "
                                + std::generic_category().message(errno));
  std::ostringstream text;
  text << in.rdbuf();
  const auto read = read_settings(text.str(), file);
  if (!read.faults.empty()) throw std::invalid_argument(to_lines(read.faults));
  return {client_of_node(read.values), read.values.producer, read.values.consumer};
}

client_settings read_client_settings() {
  const char* file = std::getenv("CAFMQ_CONFIG");
  return file != nullptr && *file != '\0' ? read_client_settings(file) : client_settings{};
}

} // namespace cafmq
