// Asks TLC many questions in one JVM. `oracle.py` compiles and runs it.

import java.io.File;
import java.net.URL;
import java.net.URLClassLoader;
import java.util.TreeSet;
import tlc2.TLC;
import tlc2.tool.TLCState;
import tlc2.tool.impl.*;
import tlc2.util.Context;
import tlc2.value.impl.*;

public class Batch {
    // Each argument is a method's name and its argument. TLC has static state, so it is loaded anew.
    public static void main(String[] jobs) throws Exception {
        String[] paths = System.getProperty("java.class.path").split(File.pathSeparator);
        URL[] urls = new URL[paths.length];
        for (int at = 0; at < paths.length; at++) {
            urls[at] = new File(paths[at]).toURI().toURL();
        }
        for (String job : jobs) {
            System.out.println("\n#job");
            String[] words = job.split(" ", 2);
            ClassLoader loader = new URLClassLoader(urls, ClassLoader.getPlatformClassLoader());
            Thread.currentThread().setContextClassLoader(loader);
            loader.loadClass("Batch").getMethod(words[0], String.class).invoke(null, words[1]);
        }
        System.out.flush();
        Runtime.getRuntime().halt(0);
    }

    public static void check(String arguments) {
        TLC tlc = new TLC();
        if (tlc.handleParameters(arguments.split(" "))) {
            tlc.process();
        }
    }

    public static void evaluate(String module) {
        tlc2.util.FP64.Init(0);
        Tool tool = new FastTool(module, module);
        for (tla2sany.semantic.ExprNode term : tool.getAssumptions()) {
            try {
                Value value = (Value) tool.eval(term, Context.Empty, TLCState.Empty);
                System.out.println("#value " + canonical(value));
            } catch (RuntimeException error) {
                System.out.println("#value error\n" + error);
            }
        }
    }

    static String canonical(Value value) {
        TreeSet<String> parts = new TreeSet<>();
        if (value instanceof StringValue) {
            return "\"" + ((StringValue) value).val + "\"";
        }
        if (value instanceof Enumerable) {
            ValueEnumeration elements = ((Enumerable) value).elements();
            for (Value element; (element = elements.nextElement()) != null; ) {
                parts.add(canonical(element));
            }
            return "{" + String.join(",", parts) + "}";
        }
        FcnRcdValue function = (FcnRcdValue) value.toFcnRcd();
        if (function == null) {
            return value.toString();
        }
        for (int at = 0; at < function.values.length; at++) {
            Value key = function.intv == null ? function.domain[at] : IntValue.gen(function.intv.low + at);
            parts.add(canonical(key) + ":" + canonical(function.values[at]));
        }
        return "[" + String.join(",", parts) + "]";
    }
}
