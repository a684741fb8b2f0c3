// Renders templates with Go's own text/template, for test_confd_templates.py. It reads one request as JSON from standard input.
// confd's functions are written here from Tests/Contract/confd.md, as plainly as Go's standard library allows.
// The package has confd's name for its store, because %T prints it.
package memkv

import (
	"bytes"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"os"
	"path"
	"regexp"
	"sort"
	"strconv"
	"strings"
	"text/template"
	"time"
	"unicode"
)

type KVPair struct{ Key, Value string }
type KVPairs []KVPair
type object = map[string]any

var store KVPairs // Sorted by key.

// A panic in a function is an error of the template.
func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func need(holds bool) {
	if !holds {
		panic("invalid argument")
	}
}

func find(key string) *KVPair {
	for i := range store {
		if store[i].Key == key {
			return &store[i]
		}
	}
	return nil
}

func matching(glob string) KVPairs {
	found := KVPairs{}
	for _, pair := range store {
		if must(path.Match(glob, pair.Key)) {
			found = append(found, pair)
		}
	}
	return found[:len(found):len(found)]
}

func sortedKeys(set object) []string {
	names := make([]string, 0, len(set))
	for name := range set {
		names = append(names, name)
	}
	sort.Strings(names)
	return names
}

func decoded[T any](text string) (value T, err error) {
	err = json.Unmarshal([]byte(text), &value)
	return
}

func byLength[T any](list []T, length func(T) int) []T {
	sorted := append(list[:0:0], list...)
	sort.SliceStable(sorted, func(i, j int) bool { return length(sorted[i]) < length(sorted[j]) })
	return sorted
}

var functions = template.FuncMap{
	"exists": func(key string) bool { return find(key) != nil },
	"get":    func(key string) KVPair { return *find(key) },
	"gets":   matching,
	"getv": func(key string, fallback ...string) string {
		if pair := find(key); pair != nil {
			return pair.Value
		}
		return fallback[0]
	},
	"getvs": func(glob string) []string {
		pairs := matching(glob)
		values := make([]string, len(pairs))
		for i := range pairs {
			values[i] = pairs[i].Value
		}
		sort.Strings(values)
		return values
	},
	"base": path.Base, "dir": path.Dir, "split": strings.Split, "join": strings.Join, "contains": strings.Contains, "replace": strings.Replace,
	"toUpper": strings.ToUpper, "toLower": strings.ToLower, "trimPrefix": strings.TrimPrefix, "trimSuffix": strings.TrimSuffix,
	"atoi": strconv.Atoi, "parseBool": strconv.ParseBool, "quote": strconv.Quote, "datetime": time.Now,
	"nospace": func(text string) string {
		return strings.Join(strings.FieldsFunc(string([]rune(text)), unicode.IsSpace), "")
	},
	"base64Encode": func(text string) string { return base64.StdEncoding.EncodeToString([]byte(text)) },
	"base64Decode": func(text string) string { return string(must(base64.StdEncoding.DecodeString(text))) },
	"sha256sum":    func(text string) string { return fmt.Sprintf("%x", sha256.Sum256([]byte(text))) },

	"add": func(a, b int) int { return a + b },
	"sub": func(a, b int) int { return a - b },
	"mul": func(a, b int) int { return a * b },
	"div": func(a, b int) int { return a / b },
	"mod": func(a, b int) int { return a % b },
	"seq": func(first, last int) (numbers []int) {
		need(last < first || uint(last-first) < 2000000)
		for i := 0; last >= first && i <= last-first; i++ {
			numbers = append(numbers, first+i)
		}
		return
	},

	"json": decoded[object], "jsonArray": decoded[[]any], "fromJson": decoded[any],
	"toJson":       func(value any) string { return string(must(json.Marshal(value))) },
	"toPrettyJson": func(value any) string { return string(must(json.MarshalIndent(value, "", "  "))) },
	"list":         func(values ...any) []any { return values },
	"keys":         sortedKeys,
	"hasKey":       func(entries object, key string) (has bool) { _, has = entries[key]; return },
	"map": func(arguments ...any) object {
		entries := object{}
		for ; len(arguments) > 0; arguments = arguments[2:] {
			entries[arguments[0].(string)] = arguments[1]
		}
		return entries
	},
	"sortByLength":   func(list []string) []string { return byLength(list, func(text string) int { return len(text) }) },
	"sortKVByLength": func(list []KVPair) []KVPair { return byLength(list, func(pair KVPair) int { return len(pair.Key) }) },

	"regexMatch": regexp.MatchString,
	"regexFind":  func(pattern, text string) string { return regexp.MustCompile(pattern).FindString(text) },
	"regexReplaceAll": func(pattern, text, with string) string {
		return regexp.MustCompile(pattern).ReplaceAllString(text, with)
	},
}

func Main() {
	var request struct {
		Keys      [][2][]byte
		Templates [][]byte
	}
	type result struct {
		Output []byte
		Error  string
	}
	need(json.NewDecoder(os.Stdin).Decode(&request) == nil)
	for _, pair := range request.Keys {
		store = append(store, KVPair{string(pair[0]), string(pair[1])})
	}
	results := make([]result, len(request.Templates))
	for i, source := range request.Templates {
		var output bytes.Buffer
		parsed, err := template.New("main").Funcs(functions).Parse(string(source))
		if err == nil {
			err = parsed.Execute(&output, nil)
		}
		if results[i].Output = output.Bytes(); err != nil {
			results[i] = result{Error: err.Error()}
		}
	}
	need(json.NewEncoder(os.Stdout).Encode(results) == nil)
}
